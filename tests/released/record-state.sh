#!/usr/bin/env bash
# Records what a released program stores, in tests/fixtures/released/COMMIT/state. Needs root and `make distribution`.
#
#   record-state.sh COMMIT PROGRAM
#
# Two agents run a cluster on real JVMs, in namespaces of their own, and get the commands below that the release has. Their
# files are copied in the middle of a restart. Messages, logs, rendered files and the secret are left out.
set -euo pipefail
[ -n "${INSIDE:-}" ] || INSIDE=1 exec unshare --mount --net --uts --pid --fork --kill-child --mount-proc "$0" "$@"
root=$(cd "$(dirname "$0")/../.." && pwd)
into=$root/tests/fixtures/released/$1/state
program=$(realpath "$2")
umask 022
ip link set lo up
hostname localhost
mount -t tmpfs -o mode=755,size=20G tmpfs /srv
cp "$root/target/rocketmq/rocketmq-all-4.9.4-bin-release.zip" /srv/rocketmq.zip

on() { "$program" --config "/srv/$1/agent.toml" "${@:2}"; }
has() { "$program" help "$@" >/dev/null 2>&1; }
wait_until() {
  for _ in $(seq 1500); do "$@" >/dev/null 2>&1 && return; sleep 0.4; done
  echo "record-state: gave up waiting for: $*" >&2
  on vm1 status >&2
  exit 1
}
ready() { wait_until on vm1 status --exit-code; }

cat >/srv/cluster.toml <<'TOML'
[cluster]
mode = "2m-2s-sync"

[rocketmq]
version = "4.9.4"
source = "/srv/rocketmq.zip"

[namesrv]
heap = "128M"
java_options = ["-Dtls.server.mode=disabled", "-XX:TieredStopAtLevel=1"]

[broker]
heap = "256M"
java_options = ["-Dtls.server.mode=disabled", "-XX:TieredStopAtLevel=1"]

[[host]]
name = "vm1"
address = "127.0.0.1"
base_dir = "/srv/vm1/rocketmq"

[[host]]
name = "vm2"
address = "127.0.0.2"
base_dir = "/srv/vm2/rocketmq"
agent_port = 9887
sync_port = 9888
namesrv = { port = 9886 }
broker = { port = 10951, slave_port = 11951 }
TOML
for host in vm1 vm2; do
  mkdir /srv/$host
  cp /srv/cluster.toml /srv/$host
  cat >/srv/$host/agent.toml <<TOML
host = "$host"
cluster_file = "/srv/$host/cluster.toml"
state_dir = "/srv/$host/state"
secret_file = "/srv/cluster.secret"
control_socket = "/srv/$host/control.sock"
supervisor = "embedded"
TOML
  if has notify; then
    echo "notify_file = \"/srv/$host/notify.toml\"" >>/srv/$host/agent.toml
    (umask 077 && printf '[[program]]\ncommand = ["/bin/true"]\nuser = "nobody"\n' >/srv/$host/notify.toml)
  fi
done
on vm1 secret new
agents=()
for host in vm1 vm2; do
  "$program" --config /srv/$host/agent.toml run >/srv/$host.log 2>&1 &
  agents+=($!)
done
ready
on vm1 smoke --count 10
{ cat /srv/cluster.toml && printf '\n# 订单\n'; } >/srv/next.toml
on vm1 apply /srv/next.toml --yes --message "a trial" --confirm-within 10m
on vm1 confirm
on vm2 pause --message "a pause"
on vm2 resume
if has group promote; then
  on vm1 host drain vm2 --yes --keep
  on vm1 host undrain vm2 --yes
  ready
  on vm1 group switchover broker-b --yes
  ready
  on vm1 smoke --count 10
fi
on vm1 restart broker-a &
wait_until test -s /srv/vm1/state/rollout.json

rm -rf "$into" && mkdir -p "$into"
tar -C /srv -c --exclude={dist,store,logs,tmp,conf,config-copies,master-tables,namesrv,console.log,'*.lock'} \
  vm{1,2}/{agent.toml,state,rocketmq} | tar -x -C "$into" --no-same-owner
if has operation; then
  # A master that starts without the other host notes a branch and a rewind.
  kill "${agents[@]}" && wait "${agents[@]}"
  rm -r /srv/vm1/state/admission
  on vm1 run >/srv/vm1.log 2>&1 &
  wait_until test -s /srv/vm1/rocketmq/broker-a/notes/branches.json
  tar -C /srv -c vm1/rocketmq/broker-a/notes/{branches,rewind}.json | tar -x -C "$into" --no-same-owner
fi
find "$into" -type d -empty -delete
chmod -R u=rwX,go=rX "$into"
