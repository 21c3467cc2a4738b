"""What watching consumers costs with 5,000 topics and 2,000 consumer groups, of which half are behind: the agent's CPU, and
the p99 of sends. For the p99, rounds with a running and with a stopped agent take turns."""
import os
import re
import signal
import socket
import statistics
import subprocess
import time

import lab

SECONDS = int(os.environ.get("BENCH_SECONDS", "120"))
ROUNDS = max(3, SECONDS // 6)
TOPICS, GROUPS = 5000, 2000
SETTINGS = '[namesrv]\nheap = "128M"\n[broker]\nheap = "512M"'
CLIENT = lab.ROOT / "target/rocketmq/client-5.5.0"


def send(stream: socket.socket, topic: str) -> None:
    """Stores one message in a topic's first queue (10)."""
    fields = {"producerGroup": "bench", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "4", "queueId": "0",
              "sysFlag": "0", "bornTimestamp": str(int(time.time() * 1000)), "flag": "0", "properties": ""}
    answer = lab.ask(stream, 10, fields, b"hello")[0]
    assert answer["code"] == 0, answer


def consume(master: tuple[str, int]) -> None:
    """Gives each group a topic with one message, which every second group has read (15)."""
    with socket.create_connection(master, timeout=60) as stream:
        for n in range(GROUPS):
            send(stream, f"Topic{n}")
            fields = {"consumerGroup": f"Group{n}", "topic": f"Topic{n}", "queueId": "0", "commitOffset": str(n % 2)}
            assert lab.ask(stream, 15, fields)[0]["code"] == 0


def requests(pid: int, port: int) -> int:
    """The TCP segments with data that a process has sent to a port, over its open connections."""
    text = subprocess.run(["ss", "-HOtinp", f"dport = :{port}"], capture_output=True, text=True, check=True).stdout
    own = "\n".join(line for line in text.splitlines() if f"pid={pid}," in line)
    return sum(map(int, re.findall(r"data_segs_out:(\d+)", own)))


def cost(pid: int, port: int, seconds: int) -> tuple[float, float]:
    """The agent's share of a core in percent, and its requests a second to the broker."""
    cpu, asked = lab.cpu([pid]), requests(pid, port)
    time.sleep(seconds)
    return 100 * (lab.cpu([pid]) - cpu) / seconds, (requests(pid, port) - asked) / seconds


def latencies(cluster: lab.Cluster, pid: int) -> tuple[list[float], list[float]]:
    """The p99 of each round in milliseconds: with the agent, and without it."""
    command = ["java", "-Xmx128m", f"-Duser.home={cluster.dir}", "-cp", f"{CLIENT}/lib/*:{CLIENT}", "Throughput"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=cluster.dir) as client:
        def p99(agent: signal.Signals) -> float:
            assert client.stdin and client.stdout
            os.kill(pid, agent)
            print("{}:{} 4 256".format(*cluster.namesrvs()[0]), file=client.stdin, flush=True)
            return float(client.stdout.readline().split()[1])
        try:
            # The first rounds warm both JVMs up. Then each side begins in turn.
            for _ in range(5):
                p99(signal.SIGCONT)
            sides = [signal.SIGCONT, signal.SIGSTOP]
            rounds = [{side: p99(side) for side in sides[::(-1) ** n]} for n in range(ROUNDS)]
        finally:
            os.kill(pid, signal.SIGCONT)
    return [it[signal.SIGCONT] for it in rounds], [it[signal.SIGSTOP] for it in rounds]


def look(cluster: lab.Cluster) -> float:
    """The seconds that `status --namesrv` takes."""
    began = time.monotonic()
    command = [str(lab.AGENT), "status", "--namesrv", "{}:{}".format(*cluster.namesrvs()[0])]
    said = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "broker-a" in said.stdout, said
    return time.monotonic() - began


def main() -> None:
    with lab.Cluster("consumers", "single", 1, SETTINGS) as cluster:
        cluster.start()
        cluster.wait_ready()
        master, pid = cluster.masters()[0], cluster.pids()[0]
        lab.say(f"consumers: creating {TOPICS:,} topics and {GROUPS:,} groups")
        lab.fill(master, TOPICS, GROUPS)
        with socket.create_connection(master, timeout=60) as stream:
            lab.create_topic(stream, "Measured")
        lab.say(f"consumers, no group has an offset: {SECONDS} s")
        before, asked_before = cost(pid, master[1], SECONDS)
        consume(master)
        lab.until("survey", lambda: cost(pid, master[1], 3)[1] > asked_before + 2)
        lab.say(f"consumers, during a survey: {SECONDS} s")
        during, asked = cost(pid, master[1], SECONDS)
        lab.row("CPU of a core during a survey", f"{during:.3f} %", f"without one {before:.3f} %", f"{during / before:.2f}")
        lab.row("of it, for the survey", f"{during - before:.3f} %", "", "", "≤ 0.5 %")
        lab.row("requests a second to the broker", f"{asked:.1f}", f"without a survey {asked_before:.1f}")
        lab.say(f"consumers, sends: {ROUNDS} rounds on each side")
        beside, alone = latencies(cluster, pid)
        if cost(pid, master[1], 5)[1] < asked_before + 2:
            raise SystemExit("bench: the survey has ended before the sends were measured")
        own, base = statistics.median(beside), statistics.median(alone)
        spread = f"stopped agent {base:.2f} ms ({min(alone):.2f} to {max(alone):.2f})"
        lab.row("p99 of a send, 4 senders", f"{own:.2f} ms", spread, f"{own / base:.2f}", "within the spread")
        lab.row("status --namesrv", f"{look(cluster):.1f} s", "", "", "≤ 10 s")


main()
