# Recording rules and alerts for clusters that rocketmq-agent runs. docs/operate/monitor.md says how to load them.
#
# critical: clients fail, or messages may be lost. Wake somebody.
# warning: redundancy or room is missing. Look at it today.
#
# Each alert has a `runbook`: a command that explains the reason id on every host with the package, without a running agent.
# A host that `rocketmq-agent host drain` took out of service raises no alert about its instances.
groups:
  - name: rocketmq-panels
    rules:
      - record: cluster:rocketmq_broker_tps:sum
        expr: sum by (cluster) (rocketmq_broker_tps{job="rocketmq-agent"})
      - record: cluster:rocketmq_broker_qps:sum
        expr: sum by (cluster) (rocketmq_broker_qps{job="rocketmq-agent"})
      - record: group:rocketmq_agent_lag_bytes:max
        expr: max by (cluster, name) (rocketmq_agent_instance_lag_bytes)
      - record: group:rocketmq_commitlog_written_bytes:rate5m
        expr: max by (cluster, broker) (rate(rocketmq_brokeruntime_commitlog_maxoffset{job="rocketmq-agent"}[5m]))

  - name: rocketmq-service
    rules:
      # 0 for an instance that is known not to answer. What is not known may serve clients.
      - record: instance:rocketmq_agent_may_answer:sum
        expr: rocketmq_agent_instance_up + ignoring (state) rocketmq_agent_instance_state{state="unknown"}
      # As `rocketmq-agent status --exit-code`: 0 ok, 1 degraded, 2 down. The agents that answer speak for silent ones.
      - record: cluster:rocketmq_agent_verdict:max
        expr: |
          2 + (max by (cluster) (instance:rocketmq_agent_may_answer:sum{role="namesrv"}) == 0)
          or
          2 + (max by (cluster) (rocketmq_agent_cluster_writable) == 0)
          or
          1 + (min by (cluster) (rocketmq_agent_instance_refuses_sends) == 1 unless max by (cluster) (rocketmq_agent_cluster_writable) == 1)
          or
          2 + (min by (cluster) (max by (cluster, name) (instance:rocketmq_agent_may_answer:sum{role=~"master|slave|member"})) == 0)
          or
          1 + (min by (cluster) (rocketmq_agent_ready) == 0)
          or
          1 + (min by (cluster) (up{job="rocketmq-agent"}) == 0)
          or
          0 * max by (cluster) (rocketmq_agent_ready)
      - alert: RocketMQClusterDown
        expr: cluster:rocketmq_agent_verdict:max == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is down"
          description: "No NameServer answers, no master takes messages, or no member of a broker group answers. `rocketmq-agent explain` on any host says which."
          runbook: rocketmq-agent explain down
      - alert: RocketMQClusterDegraded
        expr: cluster:rocketmq_agent_verdict:max == 1 unless on (cluster) rocketmq_agent_instance_reason{id="drained"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} is degraded"
          description: "Something has not been ready for 15 minutes. `rocketmq-agent explain` on any host lists it, most severe first."
          runbook: rocketmq-agent explain not-ready
      - alert: RocketMQMasterDown
        expr: |
          rocketmq_agent_instance_refuses_sends == 1
          unless on (cluster, host, name)
          rocketmq_agent_instance_reason{kind="reason", id=~"drained|sends-held|disk-full|disk-read-only|log-gap|read-only|too-few-in-sync"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.host }} takes no messages"
          description: >-
            The master does not answer. Reasons:
            {{- range query (printf "rocketmq_agent_instance_reason{cluster=%q,host=%q,name=%q,kind=\"reason\"}" $labels.cluster $labels.host $labels.name) | sortByLabel "id" }} {{ .Labels.id }}{{ end }}.
          runbook: rocketmq-agent explain not-answering
      - alert: RocketMQSendsRefused
        expr: |
          rocketmq_agent_instance_reason{role!="slave", kind="reason", id=~"sends-held|disk-full|disk-read-only|log-gap|read-only|too-few-in-sync"}
          or
          rocketmq_agent_instance_reason{id="sync-strict"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.host }} refuses messages: {{ $labels.id }}"
          description: "The master answers, and sends to it fail with {{ $labels.id }}."
          runbook: "rocketmq-agent explain {{ $labels.id }}"
      - alert: RocketMQNameServerNotReady
        expr: |
          rocketmq_agent_instance_ready{role="namesrv"} == 0
          unless on (cluster, host, name) rocketmq_agent_instance_reason{id="drained"}
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The NameServer on {{ $labels.host }} is not ready"
          description: "Clients of {{ $labels.cluster }} use the other NameServers, if they know them."
          runbook: rocketmq-agent explain not-answering
      - alert: RocketMQBrokerNotReady
        expr: |
          rocketmq_agent_instance_ready{role=~"master|slave|member"} == 0
          unless on (cluster, host, name) rocketmq_agent_instance_reason{id="drained"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} ({{ $labels.role }}) on {{ $labels.host }} is not ready"
          description: >-
            Reasons:
            {{- range query (printf "rocketmq_agent_instance_reason{cluster=%q,host=%q,name=%q,kind=\"reason\"}" $labels.cluster $labels.host $labels.name) | sortByLabel "id" }} {{ .Labels.id }}{{ end }}.
          runbook: rocketmq-agent explain not-ready
      - alert: RocketMQCrashLoop
        expr: rocketmq_agent_instance_failures >= 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.host }} crashes again and again"
          description: "It has failed {{ $value }} times in a row. The agent waits longer before each new start."
          runbook: rocketmq-agent explain start-failed

  - name: rocketmq-messages
    rules:
      - alert: RocketMQMembersDiverged
        expr: rocketmq_agent_instance_reason{id="diverged"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The members of {{ $labels.name }} hold different messages"
          description: "The commit logs of master and slave differ, as {{ $labels.host }} sees it. Do not restart or promote either before you have decided which one counts."
          runbook: rocketmq-agent explain diverged
      - alert: RocketMQMessagesAtRisk
        expr: rocketmq_agent_instance_reason{kind="reason", id=~"slave-ahead|master-behind|master-empty|replication-gap|topics-lost|two-claimants|wrong-id|store-metadata-broken"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Messages of {{ $labels.name }} are at risk: {{ $labels.id }}"
          description: "{{ $labels.name }} ({{ $labels.role }}) on {{ $labels.host }} reports {{ $labels.id }}."
          runbook: "rocketmq-agent explain {{ $labels.id }}"
      - alert: RocketMQSyncLowered
        expr: rocketmq_agent_instance_sync_lowered == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} acknowledges messages with one copy"
          description: "The slave of the master on {{ $labels.host }} is gone. What the master takes now is lost if its disk is."
          runbook: rocketmq-agent explain sync-lowered
      - alert: RocketMQSlaveOutOfSync
        expr: rocketmq_agent_instance_reason{kind="reason", id=~"no-replication|slave-unreachable|lagging|slave-empty|replication-loops|not-in-sync|topics-not-copied"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is out of sync: {{ $labels.id }}"
          description: "The {{ $labels.role }} on {{ $labels.host }} reports {{ $labels.id }}. The newest messages may be on one host only."
          runbook: "rocketmq-agent explain {{ $labels.id }}"
      - alert: RocketMQReplicationLag
        expr: max by (cluster, name) (rocketmq_agent_instance_lag_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The slave of {{ $labels.name }} is {{ $value | humanizeDuration }} behind"
          description: "The slave lacks messages that its master took {{ $value | humanizeDuration }} ago. The limit is 1 minute."
          runbook: rocketmq-agent explain lagging
      - alert: RocketMQDiskFills
        expr: rocketmq_agent_instance_disk_full_in_seconds < 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.name }} on {{ $labels.host }} is 90 % full in {{ $value | humanizeDuration }}"
          description: "From 90 % on the broker refuses messages. The forecast follows from the last two hours."
          runbook: rocketmq-agent explain disk-fills
      - alert: RocketMQDiskNearlyFull
        expr: rocketmq_brokeruntime_commitlog_disk_ratio{job="rocketmq-agent"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.broker }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "From 85 % on RocketMQ deletes messages before they expire. From 90 % on it refuses new ones."
          runbook: rocketmq-agent explain disk-nearly-full

  - name: rocketmq-hosts
    rules:
      - alert: RocketMQAgentSilent
        expr: up{job="rocketmq-agent"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.host }} does not answer"
          description: "Nothing is known about the instances on {{ $labels.host }}. They may run on, but the agent does not restart them."
          runbook: rocketmq-agent explain host-unknown
      - alert: RocketMQAllAgentsSilent
        expr: max by (cluster) (up{job="rocketmq-agent"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No agent of {{ $labels.cluster }} answers"
          description: "All hosts are down, or Prometheus cannot reach them. Nothing is known about the cluster."
          runbook: rocketmq-agent explain host-unknown
      - alert: RocketMQNotMonitored
        expr: absent(up{job="rocketmq-agent"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus scrapes no RocketMQ agent"
          description: "There is no target with the job rocketmq-agent, so no other RocketMQ alert can fire. See the scrape configuration."
          runbook: rocketmq-agent explain host-unknown
      - alert: RocketMQHostBlocked
        expr: rocketmq_agent_blocked_reason{id!="installing"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.host }} cannot go on: {{ $labels.id }}"
          description: "{{ if $labels.name }}It cannot start or change {{ $labels.name }}.{{ else }}It holds up the whole host.{{ end }}"
          runbook: "rocketmq-agent explain {{ $labels.id }}"
      - alert: RocketMQRestartPending
        expr: rocketmq_agent_instance_restart_pending == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.host }} runs with an old configuration"
          description: "Its restart has been pending for more than 6 hours. `rocketmq-agent explain {{ $labels.name }}` says what it waits for."
          runbook: rocketmq-agent explain manual
      - alert: RocketMQClusterFilesDiffer
        expr: count by (cluster) (count by (cluster, cluster_file) (rocketmq_agent_config_info)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The hosts of {{ $labels.cluster }} work from {{ $value }} different cluster files"
          description: "No instance is restarted for a change until all hosts have the same file."
          runbook: rocketmq-agent explain other-file
      - alert: RocketMQConfigWithoutMajority
        expr: sum by (cluster) (rocketmq_agent_config_votes) * 2 <= max by (cluster) (rocketmq_agent_config_voters)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The config hosts of {{ $labels.cluster }} have no majority"
          description: "No change of the cluster file can be committed. Brokers go on. Start the agents of the config hosts; `rocketmq-agent config status` names them."
          runbook: rocketmq-agent explain waits-for-majority
      - alert: RocketMQCertificateExpires
        expr: rocketmq_agent_certificate_expires_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A certificate on {{ $labels.host }} runs out in {{ $value | humanizeDuration }}"
          description: "Put a new certificate and its key in place of {{ $labels.file }}. When it has run out, TLS clients and other hosts refuse this one."
          runbook: rocketmq-agent explain tls

  - name: rocketmq-consumers
    rules:
      - alert: RocketMQConsumerStuck
        expr: max by (cluster) (rocketmq_agent_instance_reason{id="consumer-stuck"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A consumer group of {{ $labels.cluster }} is stuck"
          description: "It is connected, but does not read a queue that has messages. `rocketmq-agent consumers` names it."
          runbook: rocketmq-agent explain consumer-stuck
      - alert: RocketMQUnreadExpires
        expr: max by (cluster) (rocketmq_agent_instance_reason{id="unread-expires"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Retention will delete unread messages of {{ $labels.cluster }}"
          description: "They are near the end of fileReservedTime. `rocketmq-agent consumers` names the consumer group."
          runbook: rocketmq-agent explain unread-expires
      - alert: RocketMQConsumerBehind
        expr: >-
          max by (cluster) (rocketmq_agent_instance_reason{id="consumer-behind"}) or count by (cluster) (
          sum by (cluster, job, group, topic) (rocketmq_group_diff or rocketmq_group_retrydiff) > max by (cluster, job, group, topic) (rocketmq_agent_consumer_max_lag))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A consumer group of {{ $labels.cluster }} is far behind"
          description: "Its backlog exceeds max_lag or max_age of the cluster file. `rocketmq-agent consumers` names it."
          runbook: rocketmq-agent explain consumer-behind
      - alert: RocketMQConsumerAbsent
        expr: max by (cluster) (rocketmq_agent_instance_reason{id="consumer-absent"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A consumer group of {{ $labels.cluster }} has no consumer"
          description: "Its messages have waited for longer than absent_after. `rocketmq-agent consumers` names it."
          runbook: rocketmq-agent explain consumer-absent
      - alert: RocketMQDeadLetters
        expr: >-
          count by (cluster) (
          sum by (cluster, job, group, topic) (rocketmq_group_dlqdiff) > max by (cluster, job, group, topic) (rocketmq_agent_consumer_max_lag))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A consumer group of {{ $labels.cluster }} has dead letters"
          description: "They exceed max_dead_letters of the cluster file. `rocketmq-agent consumers` names the group."
          runbook: rocketmq-agent explain dead-letters
