#!/usr/bin/env bash
# Runs the program of the arm64 packages under qemu-user: `check`, `render`, and a real `single` cluster with `smoke`. The JVMs
# are this machine's own. It has namespaces of its own for network and processes.
set -euo pipefail
cd "$(dirname "$0")/.."
[[ -n ${INSIDE:-} ]] || INSIDE=1 exec unshare --map-current-user --keep-caps --net --pid --fork --kill-child --mount-proc tests/arm64.sh
ip link set lo up
packages=${PACKAGES:-target/packages}
dir=$(mktemp -d /var/tmp/rocketmq-agent-arm64.XXXXXX)
trap 'rm -rf "$dir"' EXIT
fail() { echo "arm64: $*" >&2; tail -n 20 "$dir/agent.log" >&2; exit 1; }

dpkg-deb --extract "$packages"/rocketmq-agent_*_arm64.deb "$dir/deb"
program=$dir/deb/usr/bin/rocketmq-agent
tar -xOf "$packages"/rocketmq-agent-*-aarch64.tar.gz --wildcards '*/usr/bin/rocketmq-agent' | cmp - "$program"
[[ $(rpm -qp --nosignature --dump "$packages"/rocketmq-agent-*.aarch64.rpm) == *$(sha256sum <"$program" | cut -d' ' -f1)* ]]

cat >"$dir/cluster.toml" <<EOF
[cluster]
mode = "single"
[rocketmq]
version = "4.9.4"
source = "$PWD/target/rocketmq/rocketmq-all-4.9.4-bin-release.zip"
[namesrv]
heap = "128M"
[broker]
heap = "256M"
[[host]]
name = "vm1"
address = "127.0.1.1"
base_dir = "$dir/rocketmq"
EOF
cat >"$dir/agent.toml" <<EOF
host = "vm1"
cluster_file = "$dir/cluster.toml"
state_dir = "$dir/state"
supervisor = "embedded"
control_socket = "$dir/control.sock"
[embedded]
run_as = "self"
EOF
agent=(qemu-aarch64-static "$program" --config "$dir/agent.toml")

"${agent[@]}" check
[[ $("${agent[@]}" render) == *brokerName=broker-a* ]] || fail "render shows no broker"
"${agent[@]}" run >"$dir/agent.log" 2>&1 &
pid=$!
until "${agent[@]}" status --exit-code >/dev/null 2>&1; do
    kill -0 $pid || fail "the agent has ended"
    ((SECONDS < 900)) || fail "the cluster is not ready after 900 s"
    sleep 5
done
"${agent[@]}" smoke
kill $pid
wait $pid
[[ -z $(find "$dir/rocketmq" -name abort) ]] || fail "the broker did not stop cleanly"
echo "arm64: all is well"
