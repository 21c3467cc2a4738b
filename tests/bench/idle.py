"""What the agent takes while nothing happens: memory and CPU, beside the first release in the same cluster. The last rows
are of a cluster with many topics and consumer groups."""
import os
import time

import lab

SECONDS = 60
RARELY = 600  # The agent reads long lists of topics once in this time.
FIRST = os.environ.get("BESIDE", lab.ROOT / "target/bench/8194ca7/rocketmq-agent")
TOPICS, GROUPS = 5000, 2000
HEAPS = '[namesrv]\nheap = "96M"\n[broker]\nheap = "192M"'


def idle(name, cluster, seconds=SECONDS):
    """Returns the CPU share, resident memory and anonymous memory of each agent."""
    lab.say(f"idle, {name}: {seconds} s")
    pids = cluster.pids()
    before = lab.cpu(pids)
    time.sleep(seconds)
    return [figure / len(pids) for figure in (100 * (lab.cpu(pids) - before) / seconds, *lab.memory(pids))]


def settle(cluster, agent):
    cluster.start(agent=agent)
    cluster.wait_ready()
    time.sleep(15)  # The JVMs and the probe settle.


def show(name, own, first, most):
    rows = [("CPU of a core", "{:.3f} %", f"≤ {most} ×"), ("RSS", "{:.1f} MiB", ""),
            ("of it, not from files", "{:.1f} MiB", "")]
    for (what, form, target), figure, baseline in zip(rows, own, first):
        lab.row(f"{name}: {what}", form.format(figure), f"8194ca7 {form.format(baseline)}", f"{figure / baseline:.2f}", target)


with lab.Cluster("idle-first", "2m-2s-sync", 2, HEAPS) as cluster:
    settle(cluster, FIRST)
    first = idle("8194ca7", cluster)
with lab.Cluster("idle", "2m-2s-sync", 2, HEAPS) as cluster:
    settle(cluster, lab.AGENT)
    show("2m-2s cluster, each agent", idle("2m-2s", cluster), first, 1)
    for master in cluster.masters():
        lab.fill(master, TOPICS, GROUPS)
    time.sleep(90)  # Slaves copy them once a minute.
    show(f"{TOPICS:,} topics, {GROUPS:,} groups", idle("many topics", cluster, RARELY), first, 2)
