# Tests of rules.yml: `promtool test rules rules.test.yml`. The healthy cluster raises nothing. Then each alert has a test: it is silent
# just before its time and fires at its time.
rule_files: [rules.yml]
evaluation_interval: 1m

tests:
  - name: A healthy cluster raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm1"}', values: '1x480'}
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm1"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_info{cluster="c", host="vm1", cluster_file="sha256:aa"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_voters{cluster="c", host="vm1"}', values: '2x480'}
      - {series: 'rocketmq_agent_config_votes{cluster="c", host="vm1"}', values: '1x480'}
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm2"}', values: '1x480'}
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm2"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_info{cluster="c", host="vm2", cluster_file="sha256:aa"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_voters{cluster="c", host="vm2"}', values: '2x480'}
      - {series: 'rocketmq_agent_config_votes{cluster="c", host="vm2"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_up{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_ready{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_state{cluster="c", host="vm1", name="namesrv", role="namesrv", state="unknown"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_failures{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_restart_pending{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_up{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_ready{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_state{cluster="c", host="vm1", name="broker-a", role="master", state="unknown"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_failures{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_restart_pending{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_up{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_ready{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_state{cluster="c", host="vm2", name="broker-a", role="slave", state="unknown"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_failures{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_restart_pending{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_sync_lowered{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_lag_seconds{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_disk_full_in_seconds{cluster="c", host="vm1", name="broker-a", role="master"}', values: '864000x480'}
      - {series: 'rocketmq_brokeruntime_commitlog_disk_ratio{job="rocketmq-agent", cluster="c", host="vm1", broker="broker-a"}', values: '0.25x480'}
      - {series: 'rocketmq_agent_certificate_expires_timestamp_seconds{cluster="c", host="vm1", file="/etc/tls/broker.pem"}', values: '8640000x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="warning", id="offsets-carried"}', values: '1x480'}
    promql_expr_test:
      - expr: cluster:rocketmq_agent_verdict:max
        eval_time: 7h
        exp_samples: [{labels: 'cluster:rocketmq_agent_verdict:max{cluster="c"}', value: 0}]
    alert_rule_test:
      - {alertname: RocketMQClusterDown, eval_time: 7h}
      - {alertname: RocketMQClusterDegraded, eval_time: 7h}
      - {alertname: RocketMQMasterDown, eval_time: 7h}
      - {alertname: RocketMQSendsRefused, eval_time: 7h}
      - {alertname: RocketMQNameServerNotReady, eval_time: 7h}
      - {alertname: RocketMQBrokerNotReady, eval_time: 7h}
      - {alertname: RocketMQCrashLoop, eval_time: 7h}
      - {alertname: RocketMQMembersDiverged, eval_time: 7h}
      - {alertname: RocketMQMessagesAtRisk, eval_time: 7h}
      - {alertname: RocketMQSyncLowered, eval_time: 7h}
      - {alertname: RocketMQSlaveOutOfSync, eval_time: 7h}
      - {alertname: RocketMQReplicationLag, eval_time: 7h}
      - {alertname: RocketMQDiskFills, eval_time: 7h}
      - {alertname: RocketMQDiskNearlyFull, eval_time: 7h}
      - {alertname: RocketMQAgentSilent, eval_time: 7h}
      - {alertname: RocketMQAllAgentsSilent, eval_time: 7h}
      - {alertname: RocketMQNotMonitored, eval_time: 7h}
      - {alertname: RocketMQHostBlocked, eval_time: 7h}
      - {alertname: RocketMQRestartPending, eval_time: 7h}
      - {alertname: RocketMQClusterFilesDiffer, eval_time: 7h}
      - {alertname: RocketMQConfigWithoutMajority, eval_time: 7h}
      - {alertname: RocketMQCertificateExpires, eval_time: 7h}
      - {alertname: RocketMQConsumerStuck, eval_time: 7h}
      - {alertname: RocketMQConsumerBehind, eval_time: 7h}
      - {alertname: RocketMQConsumerAbsent, eval_time: 7h}
      - {alertname: RocketMQDeadLetters, eval_time: 7h}
      - {alertname: RocketMQUnreadExpires, eval_time: 7h}

  - name: A host that was taken out of service raises no alert about its instances
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm1"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_ready{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="c", host="vm2", name="broker-b", role="master"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="reason", id="drained"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQClusterDegraded, eval_time: 7h}
      - {alertname: RocketMQMasterDown, eval_time: 7h}
      - {alertname: RocketMQSendsRefused, eval_time: 7h}
      - {alertname: RocketMQBrokerNotReady, eval_time: 7h}

  - name: A cluster is down as well where no master takes messages, or no member of a group answers
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x9'}
      - {series: 'rocketmq_agent_instance_up{cluster="d", host="vm1", name="broker-a", role="slave"}', values: '0x9'}
      - {series: 'rocketmq_agent_instance_state{cluster="d", host="vm1", name="broker-a", role="slave", state="unknown"}', values: '0x9'}
    promql_expr_test:
      - expr: cluster:rocketmq_agent_verdict:max
        eval_time: 1m
        exp_samples:
          - {labels: 'cluster:rocketmq_agent_verdict:max{cluster="c"}', value: 2}
          - {labels: 'cluster:rocketmq_agent_verdict:max{cluster="d"}', value: 2}

  - name: No NameServer answers
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_up{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_state{cluster="c", host="vm1", name="namesrv", role="namesrv", state="unknown"}', values: '0x480'}
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm1"}', values: '0x480'}
    alert_rule_test:
      - {alertname: RocketMQClusterDown, eval_time: 0m}
      - alertname: RocketMQClusterDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "c is down"
              description: "No NameServer answers, no master takes messages, or no member of a broker group answers. `rocketmq-agent explain` on any host says which."
              runbook: rocketmq-agent explain down

  - name: One host of two is not ready
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm1"}', values: '0x480'}
      - {series: 'rocketmq_agent_ready{cluster="c", host="vm2"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQClusterDegraded, eval_time: 14m}
      - alertname: RocketMQClusterDegraded
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "c is degraded"
              description: "Something has not been ready for 15 minutes. `rocketmq-agent explain` on any host lists it, most severe first."
              runbook: rocketmq-agent explain not-ready

  - name: A master does not answer
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="reason", id="not-answering"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="reason", id="no-replication"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQMasterDown, eval_time: 1m}
      - alertname: RocketMQMasterDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, host: vm1, name: broker-a, role: master}
            exp_annotations:
              summary: "broker-a on vm1 takes no messages"
              description: "The master does not answer. Reasons: no-replication not-answering."
              runbook: rocketmq-agent explain not-answering

  - name: The agent holds sends back from a full disk
    interval: 1m
    input_series: [{series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="reason", id="sends-held"}', values: '1x480'}]
    alert_rule_test:
      - {alertname: RocketMQSendsRefused, eval_time: 0m}
      - alertname: RocketMQSendsRefused
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, host: vm1, name: broker-a, role: master, kind: reason, id: sends-held}
            exp_annotations:
              summary: "broker-a on vm1 refuses messages: sends-held"
              description: "The master answers, and sends to it fail with sends-held."
              runbook: rocketmq-agent explain sends-held

  - name: A NameServer has no routes yet
    interval: 1m
    input_series: [{series: 'rocketmq_agent_instance_ready{cluster="c", host="vm1", name="namesrv", role="namesrv"}', values: '0x480'}]
    alert_rule_test:
      - {alertname: RocketMQNameServerNotReady, eval_time: 2m}
      - alertname: RocketMQNameServerNotReady
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: namesrv, role: namesrv}
            exp_annotations:
              summary: "The NameServer on vm1 is not ready"
              description: "Clients of c use the other NameServers, if they know them."
              runbook: rocketmq-agent explain not-answering

  - name: A slave recovers its store
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_ready{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '0x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm2", name="broker-a", role="slave", kind="reason", id="recovering"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQBrokerNotReady, eval_time: 9m}
      - alertname: RocketMQBrokerNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm2, name: broker-a, role: slave}
            exp_annotations:
              summary: "broker-a (slave) on vm2 is not ready"
              description: "Reasons: recovering."
              runbook: rocketmq-agent explain not-ready

  - name: A broker fails three times
    interval: 1m
    input_series: [{series: 'rocketmq_agent_instance_failures{cluster="c", host="vm1", name="broker-a", role="master"}', values: '0 1 2 3x480'}]
    alert_rule_test:
      - {alertname: RocketMQCrashLoop, eval_time: 3m}
      - alertname: RocketMQCrashLoop
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, role: master}
            exp_annotations:
              summary: "broker-a on vm1 crashes again and again"
              description: "It has failed 3 times in a row. The agent waits longer before each new start."
              runbook: rocketmq-agent explain start-failed

  - name: Master and slave do not hold the same
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm2", name="broker-a", role="slave", kind="reason", id="diverged"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm2", name="broker-a", role="slave", kind="reason", id="slave-ahead"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_sync_lowered{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="reason", id="no-replication"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQMembersDiverged, eval_time: 0m}
      - alertname: RocketMQMembersDiverged
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, host: vm2, name: broker-a, role: slave, kind: reason, id: diverged}
            exp_annotations:
              summary: "The members of broker-a hold different messages"
              description: "The commit logs of master and slave differ, as vm2 sees it. Do not restart or promote either before you have decided which one counts."
              runbook: rocketmq-agent explain diverged
      - {alertname: RocketMQMessagesAtRisk, eval_time: 1m}
      - alertname: RocketMQMessagesAtRisk
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, host: vm2, name: broker-a, role: slave, kind: reason, id: slave-ahead}
            exp_annotations:
              summary: "Messages of broker-a are at risk: slave-ahead"
              description: "broker-a (slave) on vm2 reports slave-ahead."
              runbook: rocketmq-agent explain slave-ahead
      - {alertname: RocketMQSyncLowered, eval_time: 4m}
      - alertname: RocketMQSyncLowered
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, role: master}
            exp_annotations:
              summary: "broker-a acknowledges messages with one copy"
              description: "The slave of the master on vm1 is gone. What the master takes now is lost if its disk is."
              runbook: rocketmq-agent explain sync-lowered
      - {alertname: RocketMQSlaveOutOfSync, eval_time: 4m}
      - alertname: RocketMQSlaveOutOfSync
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, role: master, kind: reason, id: no-replication}
            exp_annotations:
              summary: "broker-a is out of sync: no-replication"
              description: "The master on vm1 reports no-replication. The newest messages may be on one host only."
              runbook: rocketmq-agent explain no-replication

  - name: A slave is two minutes behind
    interval: 1m
    input_series: [{series: 'rocketmq_agent_instance_lag_seconds{cluster="c", host="vm2", name="broker-a", role="slave"}', values: '120x480'}]
    alert_rule_test:
      - {alertname: RocketMQReplicationLag, eval_time: 4m}
      - alertname: RocketMQReplicationLag
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, name: broker-a}
            exp_annotations:
              summary: "The slave of broker-a is 2m 0s behind"
              description: "The slave lacks messages that its master took 2m 0s ago. The limit is 1 minute."
              runbook: rocketmq-agent explain lagging

  - name: A disk is 85 % full, and will be full in ten hours
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_disk_full_in_seconds{cluster="c", host="vm1", name="broker-a", role="master"}', values: '36000x480'}
      - {series: 'rocketmq_brokeruntime_commitlog_disk_ratio{job="rocketmq-agent", cluster="c", host="vm1", broker="broker-a"}', values: '0.85x480'}
    alert_rule_test:
      - {alertname: RocketMQDiskFills, eval_time: 14m}
      - alertname: RocketMQDiskFills
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, role: master}
            exp_annotations:
              summary: "The disk of broker-a on vm1 is 90 % full in 10h 0m 0s"
              description: "From 90 % on the broker refuses messages. The forecast follows from the last two hours."
              runbook: rocketmq-agent explain disk-fills
      - {alertname: RocketMQDiskNearlyFull, eval_time: 9m}
      - alertname: RocketMQDiskNearlyFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rocketmq-agent, cluster: c, host: vm1, broker: broker-a}
            exp_annotations:
              summary: "The disk of broker-a on vm1 is 85% full"
              description: "From 85 % on RocketMQ deletes messages before they expire. From 90 % on it refuses new ones."
              runbook: rocketmq-agent explain disk-nearly-full

  - name: One agent of two does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm1"}', values: '0x480'}
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm2"}', values: '1x480'}
    alert_rule_test:
      - {alertname: RocketMQAgentSilent, eval_time: 2m}
      - alertname: RocketMQAgentSilent
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: rocketmq-agent, cluster: c, host: vm1}
            exp_annotations:
              summary: "The agent on vm1 does not answer"
              description: "Nothing is known about the instances on vm1. They may run on, but the agent does not restart them."
              runbook: rocketmq-agent explain host-unknown

  - name: No agent answers
    interval: 1m
    input_series:
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm1"}', values: '0x480'}
      - {series: 'up{job="rocketmq-agent", cluster="c", host="vm2"}', values: '0x480'}
    alert_rule_test:
      - {alertname: RocketMQAllAgentsSilent, eval_time: 1m}
      - alertname: RocketMQAllAgentsSilent
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "No agent of c answers"
              description: "All hosts are down, or Prometheus cannot reach them. Nothing is known about the cluster."
              runbook: rocketmq-agent explain host-unknown

  - name: Only other jobs are scraped
    interval: 1m
    input_series: [{series: 'up{job="node"}', values: '1x480'}]
    alert_rule_test:
      - {alertname: RocketMQNotMonitored, eval_time: 9m}
      - alertname: RocketMQNotMonitored
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: rocketmq-agent}
            exp_annotations:
              summary: "Prometheus scrapes no RocketMQ agent"
              description: "There is no target with the job rocketmq-agent, so no other RocketMQ alert can fire. See the scrape configuration."
              runbook: rocketmq-agent explain host-unknown

  - name: An agent cannot go on, a restart waits, two files differ, a config host is gone, a certificate runs out
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_blocked_reason{cluster="c", host="vm1", name="broker-a", id="foreign-store"}', values: '1x480'}
      - {series: 'rocketmq_agent_instance_restart_pending{cluster="c", host="vm1", name="broker-a", role="master"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_info{cluster="c", host="vm1", cluster_file="sha256:aa"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_info{cluster="c", host="vm2", cluster_file="sha256:bb"}', values: '1x480'}
      - {series: 'rocketmq_agent_config_voters{cluster="c", host="vm1"}', values: '2x480'}
      - {series: 'rocketmq_agent_config_votes{cluster="c", host="vm1"}', values: '1x480'}
      - {series: 'rocketmq_agent_certificate_expires_timestamp_seconds{cluster="c", host="vm1", file="/etc/tls/broker.pem"}', values: '867600x480'}
    alert_rule_test:
      - {alertname: RocketMQHostBlocked, eval_time: 14m}
      - alertname: RocketMQHostBlocked
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, id: foreign-store}
            exp_annotations:
              summary: "The agent on vm1 cannot go on: foreign-store"
              description: "It cannot start or change broker-a."
              runbook: rocketmq-agent explain foreign-store
      - {alertname: RocketMQRestartPending, eval_time: 5h}
      - alertname: RocketMQRestartPending
        eval_time: 6h
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, name: broker-a, role: master}
            exp_annotations:
              summary: "broker-a on vm1 runs with an old configuration"
              description: "Its restart has been pending for more than 6 hours. `rocketmq-agent explain broker-a` says what it waits for."
              runbook: rocketmq-agent explain manual
      - {alertname: RocketMQClusterFilesDiffer, eval_time: 14m}
      - alertname: RocketMQClusterFilesDiffer
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "The hosts of c work from 2 different cluster files"
              description: "No instance is restarted for a change until all hosts have the same file."
              runbook: rocketmq-agent explain other-file
      - {alertname: RocketMQConfigWithoutMajority, eval_time: 9m}
      - alertname: RocketMQConfigWithoutMajority
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "The config hosts of c have no majority"
              description: "No change of the cluster file can be committed. Brokers go on. Start the agents of the config hosts; `rocketmq-agent config status` names them."
              runbook: rocketmq-agent explain waits-for-majority
      - {alertname: RocketMQCertificateExpires, eval_time: 59m}
      - alertname: RocketMQCertificateExpires
        eval_time: 1h
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, host: vm1, file: /etc/tls/broker.pem}
            exp_annotations:
              summary: "A certificate on vm1 runs out in 10d 0h 0m 0s"
              description: "Put a new certificate and its key in place of /etc/tls/broker.pem. When it has run out, TLS clients and other hosts refuse this one."
              runbook: rocketmq-agent explain tls

  - name: An agent that asks the brokers of a silent one decides whether the cluster is down
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_cluster_writable{cluster="c", host="vm2"}', values: '0x9'}
      - {series: 'rocketmq_agent_cluster_writable{cluster="d", host="vm2"}', values: '1x9'}
      - {series: 'rocketmq_agent_instance_refuses_sends{cluster="d", host="vm2", name="broker-b", role="master"}', values: '1x9'}
      - {series: 'rocketmq_agent_ready{cluster="d", host="vm2"}', values: '0x9'}
    promql_expr_test:
      - expr: cluster:rocketmq_agent_verdict:max
        eval_time: 1m
        exp_samples:
          - {labels: 'cluster:rocketmq_agent_verdict:max{cluster="c"}', value: 2}
          - {labels: 'cluster:rocketmq_agent_verdict:max{cluster="d"}', value: 1}

  - name: A consumer group is stuck, and its messages will expire
    interval: 1m
    input_series:
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="warning", id="consumer-stuck"}', values: '1x9'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="warning", id="unread-expires"}', values: '1x9'}
      - {series: 'rocketmq_agent_instance_reason{cluster="c", host="vm1", name="broker-a", role="master", kind="warning", id="consumer-absent"}', values: '1x9'}
      - {series: 'rocketmq_group_diff{cluster="c", broker="broker-a", group="G", topic="T"}', values: '6x9'}
      - {series: 'rocketmq_group_diff{cluster="c", broker="broker-b", group="G", topic="T"}', values: '6x9'}
      - {series: 'rocketmq_agent_consumer_max_lag{cluster="c", broker="broker-a", group="G", topic="T"}', values: '10x9'}
      - {series: 'rocketmq_group_dlqdiff{cluster="c", broker="broker-a", group="G", topic="%DLQ%G"}', values: '6x9'}
      - {series: 'rocketmq_group_dlqdiff{cluster="c", broker="broker-b", group="G", topic="%DLQ%G"}', values: '6x9'}
      - {series: 'rocketmq_agent_consumer_max_lag{cluster="c", broker="broker-a", group="G", topic="%DLQ%G"}', values: '10x9'}
    alert_rule_test:
      - {alertname: RocketMQConsumerStuck, eval_time: 4m}
      - alertname: RocketMQConsumerStuck
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A consumer group of c is stuck"
              description: "It is connected, but does not read a queue that has messages. `rocketmq-agent consumers` names it."
              runbook: rocketmq-agent explain consumer-stuck
      - {alertname: RocketMQUnreadExpires, eval_time: 4m}
      - alertname: RocketMQUnreadExpires
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "Retention will delete unread messages of c"
              description: "They are near the end of fileReservedTime. `rocketmq-agent consumers` names the consumer group."
              runbook: rocketmq-agent explain unread-expires
      - {alertname: RocketMQConsumerBehind, eval_time: 4m}
      - alertname: RocketMQConsumerBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A consumer group of c is far behind"
              description: "Its backlog exceeds max_lag or max_age of the cluster file. `rocketmq-agent consumers` names it."
              runbook: rocketmq-agent explain consumer-behind
      - {alertname: RocketMQConsumerAbsent, eval_time: 4m}
      - alertname: RocketMQConsumerAbsent
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A consumer group of c has no consumer"
              description: "Its messages have waited for longer than absent_after. `rocketmq-agent consumers` names it."
              runbook: rocketmq-agent explain consumer-absent
      - {alertname: RocketMQDeadLetters, eval_time: 4m}
      - alertname: RocketMQDeadLetters
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "A consumer group of c has dead letters"
              description: "They exceed max_dead_letters of the cluster file. `rocketmq-agent consumers` names the group."
              runbook: rocketmq-agent explain dead-letters
