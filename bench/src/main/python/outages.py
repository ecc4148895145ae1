"""Measures kills and a rolling restart under a steady load. Started by bench/outages.

The client is the same for every store, and is not a JVM, so it needs no warm-up of its own.
"""

import argparse
import asyncio
import json
import shutil
import signal
import statistics
import subprocess
import sys
import traceback
from itertools import count, pairwise
from pathlib import Path
from time import monotonic

from clusters import NODES, RETRY_DELAY_S, Etcd, Quorate, positive

LATE_S = 0.1
CATCH_UP_TIMEOUT_S = 300
ETCD_WARM_UP_S = 60
CONNECTIONS = 128
VALUE = "v" * 256


class Load:
    """Sends puts on schedule, and retries each on the next node until it succeeds."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.node = 0
        self.connections = asyncio.Semaphore(CONNECTIONS)
        self.pending = set()
        self.completed = []

    async def run(self):
        began = monotonic()
        async with asyncio.TaskGroup() as puts:
            for number in count():
                due = began + number / self.cluster.options.rate
                await asyncio.sleep(due - monotonic())
                puts.create_task(self.put(f"k{number % 10_000}", due))

    async def put(self, key, due):
        self.pending.add(due)
        async with self.connections:
            while await self.cluster.put(node := self.node, key, VALUE) is None:
                if self.node == node:
                    self.node = (node + 1) % len(NODES)
                await asyncio.sleep(RETRY_DELAY_S)
        self.pending.remove(due)
        self.completed.append((due, monotonic()))

    async def catch_up(self):
        """Waits until no put is overdue, so that a backlog does not count toward the next phase."""
        deadline = monotonic() + CATCH_UP_TIMEOUT_S
        while (now := monotonic()) - min(self.pending, default=now) > LATE_S:
            if now > deadline:
                raise RuntimeError(f"{self.cluster.name} cannot keep up; lower --rate")
            await asyncio.sleep(LATE_S)

    def pause_ms(self, since):
        """Returns the longest time without a completed put."""
        ends = [since, *(end for _, end in self.completed if end >= since), monotonic()]
        return round(1000 * max(later - earlier for earlier, later in pairwise(ends)))

    def late(self, since):
        """Counts the late puts that were due since then, including those that are still pending."""
        now = monotonic()
        puts = [*self.completed, *((due, now) for due in self.pending)]
        return sum(due >= since and end - due > LATE_S for due, end in puts)


async def kill_leaders(cluster, load):
    """Kills the leader repeatedly. Each kill comes 3 s after the previous victim is ready."""
    kills = []
    restarted = None
    await load.catch_up()
    for _ in range(cluster.options.kills):
        victim = await cluster.leader()
        began = monotonic()
        await cluster.stop(victim, subprocess.Popen.kill)
        await asyncio.sleep(6)
        pause_ms = load.pause_ms(began)
        winner = await cluster.leader()
        avoidable = winner == restarted and not cluster.had_longest_log(winner)
        ready_s = await cluster.restart(victim)
        cpu_s = cluster.cpu_s(victim)
        await asyncio.sleep(3)
        kills.append((pause_ms, ready_s, cpu_s, winner == restarted, avoidable))
        print(
            f"  n{victim} killed, n{winner} elected{' (just restarted)' * (winner == restarted)}:"
            f" pause {pause_ms} ms, ready after {ready_s:.1f} s ({cpu_s:.1f} s of CPU time),"
            f" {load.late(began)} late puts",
            file=sys.stderr,
        )
        restarted = victim
    pauses, ready, cpu, wins, avoidable = zip(*kills, strict=True)
    return {
        "first_kill_pause_ms": pauses[0],
        "kill_pause_ms": statistics.median(pauses),
        "ready_after_kill_s": round(statistics.median(ready), 1),
        "cpu_after_kill_s": round(statistics.median(cpu), 1),
        "restarted_node_wins": sum(wins),
        "wins_without_longest_log": sum(avoidable),
    }


async def restart_all(cluster, load):
    """Restarts the followers and then the leader, each after the previous one is ready."""
    await load.catch_up()
    began = monotonic()
    leader = await cluster.leader()
    for node in sorted(NODES, key=lambda node: node == leader):
        await cluster.stop(node, subprocess.Popen.terminate)
        await cluster.restart(node)
    seconds = monotonic() - began
    await asyncio.sleep(10)
    return {
        "rolling_restart_s": round(seconds, 1),
        "rolling_restart_pause_ms": load.pause_ms(began),
        "rolling_restart_late_puts": load.late(began),
    }


async def restart_idle(cluster):
    """Restarts each follower without load."""
    leader = await cluster.leader()
    cpu = []
    for node in set(NODES) - {leader}:
        await cluster.stop(node, subprocess.Popen.terminate)
        await cluster.restart(node)
        cpu.append(cluster.cpu_s(node))
    return {"idle_restart_cpu_s": round(statistics.median(cpu), 2)}


async def measure(cluster):
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    load = Load(cluster)
    warm_up_s = cluster.options.warm_up
    if isinstance(cluster, Etcd):
        warm_up_s = min(warm_up_s, ETCD_WARM_UP_S)
    try:
        began = monotonic()
        for node in NODES:
            cluster.start(node)
        await cluster.poll("write", lambda: cluster.put(0, "k0", VALUE), 0.1)
        result = {"first_write_s": round(monotonic() - began, 1)}
        async with asyncio.TaskGroup() as tasks:
            running = tasks.create_task(load.run())
            await asyncio.sleep(warm_up_s)
            result["warm_up_late_puts"] = load.late(began)
            result["memory_mib"] = statistics.median(map(cluster.memory_mib, NODES))
            result |= await kill_leaders(cluster, load)
            result |= await restart_all(cluster, load)
            running.cancel()
        result |= await restart_idle(cluster)
    finally:
        for node in cluster.processes:
            await cluster.stop(node, subprocess.Popen.kill)
    shutil.rmtree(cluster.directory)
    return result


def main():
    parser = argparse.ArgumentParser(prog="bench/outages", usage="see bench/outages --help")
    parser.add_argument("--directory", type=Path, required=True)
    parser.add_argument("--port", type=positive, required=True)
    parser.add_argument("--header", type=json.loads, required=True)
    parser.add_argument("--quorate", nargs=2, action="append", default=[])
    parser.add_argument("--etcd", action="store_true")
    for name, default in {"runs": 3, "kills": 5, "rate": 300, "warm-up": 60}.items():
        parser.add_argument(f"--{name}", type=positive, default=default)
    parser.add_argument("--set", action="append", default=[])
    parser.add_argument("--json", type=argparse.FileType("w"))
    options = parser.parse_args()
    clusters = [Quorate(name, launcher, options) for name, launcher in options.quorate]
    if options.etcd:
        options.header["versions"] = {"etcd": Etcd.version()}
        tuned = ["--election-timeout=150", "--heartbeat-interval=30"]
        clusters += [Etcd("etcd", [], options), Etcd("etcd, tuned", tuned, options)]
    runs = [[] for _ in clusters]
    try:
        for run in range(options.runs):
            for cluster, results in zip(clusters, runs, strict=True):
                print(f"{cluster.name}, run {run + 1} of {options.runs}", file=sys.stderr)
                results.append(asyncio.run(measure(cluster)))
                print(f"  {json.dumps(results[-1])}", file=sys.stderr)
    except asyncio.CancelledError:
        sys.exit(143)
    except Exception:
        traceback.print_exc()
        print(f"bench/outages: the measurement failed; see {options.directory}", file=sys.stderr)
        sys.exit(3)
    print(f"{f'median of {options.runs}':28}" + "".join(f"{c.name:>24}" for c in clusters))
    for figure in runs[0][0]:
        medians = (statistics.median(result[figure] for result in results) for results in runs)
        print(f"{figure:28}" + "".join(f"{median:24g}" for median in medians))
    if options.json:
        stores = [{"store": c.name, "runs": r} for c, r in zip(clusters, runs, strict=True)]
        print(json.dumps(options.header | {"results": stores}, separators=(",", ":")), file=options.json)


if __name__ == "__main__":
    main()
