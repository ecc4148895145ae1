"""Measures how Quorate and etcd handle a node that half works. Started by bench/partial-faults."""

import argparse
import asyncio
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import traceback
from functools import partial
from itertools import count
from pathlib import Path
from time import monotonic

from clusters import NODES, RETRY_DELAY_S, Etcd, Quorate, positive
from faults import CASES, EVERY_TARGET, Fault
from network import Network

VALUE_BYTES = 3000
CLIENT_PAUSE_S = 0.05
POLL_INTERVAL_S = 0.25
STATUS_TIMEOUT_S = 1.5  # a node waits 1 s for its peers' status
LIVEZ_TIMEOUT_S = 5  # as in the Helm chart
ETCD_LIMIT_S = 20
HEAL_TIMEOUT_S = 60
SETTLED_TIMEOUT_MS = 200  # the configured minimum election timeout is 150 ms


def named_members(status):
    """Returns the members whose state is not "running". Warnings also mention healthy members."""
    nodes = status["nodes"]
    return {int(n["id"][1:]) for n in nodes if n["state"] != "running" or not n["reachable"]}


def authority(status):
    """Ranks the nodes' views of the cluster as `quorate status` does."""
    leader = status.get("leader")
    reachable = sum(node["reachable"] for node in status["nodes"])
    return bool(leader), int(status["term"]), leader == status["reported_by"], reachable


def seconds(value):
    return None if value is None else round(value, 2)


class Trial:
    """Applies one case to a running cluster, and removes it again."""

    numbers = count()

    def __init__(self, cluster, network):
        self.cluster = cluster
        self.network = network
        self.options = cluster.options
        self.is_quorate = isinstance(cluster, Quorate)
        self.prefix = f"trial{next(Trial.numbers)}/"
        self.nodes = []
        self.effects = {}
        self.misses = []
        self.acknowledged = set()
        self.wrong_reads = 0
        self.rounds = [[] for _ in NODES]  # start and end of each client's put and get
        self.stopped = set()
        self.livez = {}
        self.reported = None
        self.first_reported = None
        self.begin()

    def begin(self):
        """Restarts the clock. A fault that needs preparation calls this once it takes effect."""
        self.began = monotonic()

    def command(self, *arguments):
        endpoints = ",".join(self.cluster.endpoint(node) for node in NODES)
        return [self.cluster.launcher, *arguments, f"--endpoints={endpoints}"]

    async def stop(self, node, send_signal):
        self.stopped.add(node)
        await self.cluster.stop(node, send_signal)

    async def restart(self, node):
        self.cluster.start(node)
        await self.cluster.poll("response", lambda: self.cluster.call(node, "GET", "/status"), 0.2)
        self.stopped.remove(node)

    async def client(self, node):
        """Puts new keys and reads them back. It stays with a node until an attempt fails."""

        async def retry(operation, *arguments):
            nonlocal node
            while (result := await operation(node, *arguments, self.options.attempt_ms / 1000)) is None:
                node = (node + 1) % len(NODES)
                await asyncio.sleep(RETRY_DELAY_S)
            return result

        prefix, rounds = f"{self.prefix}{node}/", self.rounds[node]
        for number in count():
            key, value = f"{prefix}{number}", os.urandom(VALUE_BYTES // 2).hex()
            rounds.append([monotonic(), None])
            await retry(self.cluster.put, key, value)
            self.acknowledged.add(key)
            if await retry(self.cluster.get, key) != value:
                self.wrong_reads += 1
            rounds[-1][1] = monotonic()
            await asyncio.sleep(CLIENT_PAUSE_S)

    def gaps(self, client):
        """Returns the length and end of each round since the fault, including an unfinished one."""
        now = monotonic()
        rounds = [(start, end or now) for start, end in self.rounds[client]]
        return [(end - start, end - self.began) for start, end in rounds if end > self.began]

    def resumed_s(self, client):
        """Returns the longest gap, or the end of the last one that outlasted two attempts."""
        interruption_s = 2 * self.options.attempt_ms / 1000
        gaps = self.gaps(client)
        ends = [end for length, end in gaps if length > interruption_s]
        return max([0, *(length for length, _ in gaps), *ends])

    async def status(self):
        calls = (self.cluster.call_json(n, "GET", "/v1/cluster", None, STATUS_TIMEOUT_S) for n in NODES)
        return max(filter(None, await asyncio.gather(*calls)), key=authority, default=None)

    async def poll_status(self):
        while True:
            status = await self.status()
            if status and not status["healthy"] and named_members(status) & set(self.nodes):
                self.reported = self.reported or monotonic()
                self.first_reported = self.first_reported or self.reported
            else:
                self.reported = None
            await asyncio.sleep(POLL_INTERVAL_S)

    async def poll_livez(self, node):
        while True:
            was_running = node not in self.stopped
            status, _ = await self.cluster.request(node, "GET", "/livez", None, LIVEZ_TIMEOUT_S)
            if status != 200 and was_running and node not in self.stopped:
                self.livez.setdefault((node, status), monotonic())
            await asyncio.sleep(2 * POLL_INTERVAL_S)

    async def check_status(self):
        """Runs the real command. Returns whether it failed, and the status that it printed."""
        command = self.command("status", "--check", "--output=json")
        done = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)
        if done.returncode not in (0, 3):
            raise RuntimeError(f"quorate status failed: {done.stderr}")
        status = json.loads(done.stdout or "{}")
        if "nodes" not in status:
            status = {"nodes": [], "error": done.stdout + done.stderr}
        return done.returncode == 3, status

    async def leadership(self):
        """Returns the highest term, and the leader with the highest term if there is one."""
        calls = [call(n) for call in (self.cluster.term, self.cluster.is_leader) for n in NODES]
        replies = await asyncio.gather(*calls)
        terms = [term or 0 for term in replies[: len(NODES)]]
        leaders = [node for node in NODES if replies[len(NODES) + node]]
        return max(terms), max(leaders, key=terms.__getitem__, default=None)

    async def is_healthy(self):
        """Returns True if every node writes and reads, and status agrees. Otherwise, None."""
        for node in NODES:
            written = await self.cluster.put(node, "health", "v" * VALUE_BYTES)
            if written is None or not await self.cluster.get(node, "health"):
                return None
        return not self.is_quorate or (await self.status() or {}).get("healthy") or None

    async def heal(self):
        """Returns the seconds until the cluster is healthy, or None if it had to be restarted."""
        removed = monotonic()
        while not await self.is_healthy():
            if monotonic() - removed > HEAL_TIMEOUT_S:
                self.misses.append(f"the cluster was not healthy {HEAL_TIMEOUT_S} s afterward")
                for node in NODES:
                    await self.stop(node, subprocess.Popen.kill)
                await asyncio.gather(*map(self.restart, NODES))
                return None
            await asyncio.sleep(POLL_INTERVAL_S)
        return seconds(monotonic() - removed)

    async def settle(self):
        """Waits for the election timeouts that an earlier trial has extended, and returns them."""
        deadline = monotonic() + self.options.settle
        while True:
            status = await self.cluster.poll("status", self.status, POLL_INTERVAL_S)
            timeouts = [int(n.get("election_timeout", {}).get("min_ms", 0)) for n in status["nodes"]]
            if max(timeouts) <= SETTLED_TIMEOUT_MS or monotonic() > deadline:
                return timeouts
            await asyncio.sleep(1)

    async def warm_up(self):
        clients = [asyncio.create_task(self.client(node)) for node in NODES]
        await asyncio.sleep(self.options.warm_up)
        await cancel(clients)

    async def run(self, case, target):
        cluster = self.cluster
        result = {"store": cluster.name, "case": case.name, "target": target}
        for node in NODES:
            cluster.disconnect(node)
        await cluster.poll("healthy cluster", self.is_healthy, POLL_INTERVAL_S)
        clients = [asyncio.create_task(self.client(node)) for node in NODES]
        await asyncio.sleep(1)
        if self.is_quorate:
            result["election_timeouts_ms"] = await self.settle()
        await cluster.leader()
        term, self.leader = await self.leadership()
        follower = (self.leader + 1) % len(NODES)
        self.nodes = {"leader": [self.leader], "follower": [follower], "all": [*NODES]}[target]
        result["leader"] = f"n{self.leader}"
        probes = [asyncio.create_task(self.poll_livez(node)) for node in NODES if self.is_quorate]
        self.begin()
        async with case.inject(self):
            result["members"] = [f"n{node}" for node in self.nodes]
            observe = self.observe_fault if isinstance(case, Fault) else self.observe_stress
            result |= await observe(case, term)
        result["healed_s"] = await self.heal()
        await cancel(clients + probes)
        if not self.effects or not all(self.effects.values()):
            raise RuntimeError(f"{case.name} had no effect on {cluster.name}: {self.effects}")
        result |= self.check_livez(case) | await self.check_writes()
        return result | {"effects": self.effects, "misses": self.misses}

    async def observe_fault(self, fault, first_term):
        limit_s = fault.limit_s if self.is_quorate else ETCD_LIMIT_S
        watch_s = self.options.watch
        poller = [asyncio.create_task(self.poll_status())] if self.is_quorate else []
        term, leader = first_term, self.leader
        while True:
            await asyncio.sleep(POLL_INTERVAL_S)
            elapsed_s = monotonic() - self.began
            resumed = [self.resumed_s(client) for client in NODES]
            longest_gap_s = max(length for client in NODES for length, _ in self.gaps(client))
            reported, first_reported = self.reported, self.first_reported
            is_late = max(resumed) > limit_s
            if is_late or elapsed_s > max(resumed) + watch_s:
                term, leader = await self.leadership()
                impairs = fault.impairs(leader in self.nodes)
                if reported or not (poller and impairs) or elapsed_s > limit_s:
                    break
        await cancel(poller)
        result = {
            "resumed_s": None if is_late else seconds(max(resumed)),
            "limit_s": limit_s,
            "longest_gap_s": seconds(longest_gap_s),
            "clients_resumed_s": [seconds(each) for each in resumed],
            "observed_s": seconds(elapsed_s),
            "elections": max(0, term - first_term),
        }
        if is_late:
            self.misses.append(f"the clients did not resume within {limit_s} s")
        if not self.is_quorate:
            return result
        failed, status = await self.check_status()
        confirmed = failed and bool(named_members(status) & set(self.nodes))
        reported_s = reported - self.began if reported and confirmed else None
        if impairs and (reported_s is None or reported_s > limit_s):
            self.misses.append(f"status did not name the member from {limit_s} s on")
        return result | {
            "impairs_member": impairs,
            "reported_s": seconds(reported_s),
            "first_reported_s": seconds(first_reported and first_reported - self.began),
            "status": summarize(failed, status),
        }

    async def observe_stress(self, stress, first_term):
        await asyncio.sleep(stress.length * self.options.seconds)
        term, _ = await self.cluster.poll("term", self.known_leadership, POLL_INTERVAL_S)
        result = {"observed_s": seconds(monotonic() - self.began), "elections": term - first_term}
        if term - first_term > stress.max_terms:
            self.misses.append(f"the term rose by {term - first_term}; the limit is {stress.max_terms}")
        if stress.max_terms:
            result["status"] = summarize(*await self.check_status())
        return result

    async def known_leadership(self):
        term, leader = await self.leadership()
        return (term, leader) if term else None

    def check_livez(self, case):
        """Only a stuck process may fail the probe, and only an unreachable one may not respond."""
        failures = []
        for (node, status), time in self.livez.items():
            failures.append({"node": f"n{node}", "status": status, "after_s": seconds(time - self.began)})
            is_unreachable = status is None and case.name in ("pause", "clients")
            if node not in self.nodes or not (case.stuck or is_unreachable):
                self.misses.append(f"/livez failed on n{node}: {status or 'no response'}")
        return {"livez_failures": failures} if self.is_quorate else {}

    async def check_writes(self):
        lost = set()
        for node in NODES:
            keys = await self.cluster.poll("keys", partial(self.cluster.keys, node, self.prefix), 0.1)
            lost |= self.acknowledged - keys
        if lost or self.wrong_reads:
            self.misses.append(f"{len(lost)} writes were lost, and {self.wrong_reads} reads were wrong")
        counts = {"writes": len(self.acknowledged), "lost_writes": len(lost)}
        return counts | {"wrong_reads": self.wrong_reads}


async def cancel(tasks):
    """Stops tasks, and raises the exception of one that has failed."""
    for task in tasks:
        task.cancel()
    for outcome in await asyncio.gather(*tasks, return_exceptions=True):
        if isinstance(outcome, Exception):
            raise outcome


def summarize(failed, status):
    summary = {name: status[name] for name in ("leader", "reason", "warnings", "error") if status.get(name)}
    for node in status["nodes"]:
        summary[node["id"]] = ": ".join(filter(None, [node["state"], node.get("reason")]))
    return {"check_failed": failed, **summary}


def table(*rows):
    lines = ["| " + " | ".join(map(str, row)) + " |" for row in rows]
    return [lines[0], "|---" * len(rows[0]) + "|", *lines[1:], ""] if len(rows) > 1 else []


def report(results):
    """Returns the Markdown tables, and the median ratio to etcd for each target and for all."""

    def resumed(result):
        if not result:
            return "n/a"
        if result["resumed_s"] is None:
            return f"over {result['limit_s']} s"
        return f"{result['resumed_s']:.1f} s"

    def reported(result):
        if result and result["reported_s"] is not None:
            return f"{result['reported_s']:.1f} s"
        return "n/a" if not result else "never" if result["impairs_member"] else "not impaired"

    def livez(result):
        return ", ".join(sorted({each["node"] for each in result["livez_failures"]})) or "none"

    found = {(result["store"], result["case"], result["target"]): result for result in results}
    faults, stresses, ratios = [], [], {}
    for case in CASES:
        for target in case.targets:
            ours, etcd = (found.get((store, case.name, target)) for store in ("Quorate", "etcd"))
            if ours and not isinstance(case, Fault):
                stresses.append([case.title, f"{ours['observed_s']:.0f} s", ours["elections"], livez(ours)])
            elif ours or etcd:
                ratio = ""
                if ours and etcd and etcd["resumed_s"]:
                    # If Quorate did not resume, the time for which it was observed is a lower bound.
                    value = (ours["resumed_s"] or ours["observed_s"]) / etcd["resumed_s"]
                    ratios.setdefault("overall", []).append(value)
                    ratios.setdefault(target, []).append(value)
                    ratio = f"{'' if ours['resumed_s'] else 'over '}{value:.2f}"
                elections = " / ".join(str(each["elections"]) if each else "n/a" for each in (ours, etcd))
                faults.append([case.title, target, resumed(ours), resumed(etcd), ratio, reported(ours), elections])
    medians = {name: round(statistics.median(values), 2) for name, values in ratios.items()}
    heading = ["Fault", "On", "Quorate", "etcd", "Ratio", "Named by `status`", "Elections, Quorate / etcd"]
    lines = table(heading, *faults)
    if medians:
        parts = "".join(f", {medians[t]:.2f} on the {t}" for t in ("leader", "follower") if t in medians)
        lines += [f"For the faults that etcd survives, the median ratio is {medians['overall']:.2f} overall{parts}.", ""]
    lines += table(["Condition", "Duration", "Elections", "Failed `/livez`"], *stresses)
    return "\n".join(lines), medians


def save(options, results):
    text, medians = report(results)
    passed = not any(result["misses"] for result in results if result["store"] == "Quorate")
    if options.json:
        document = options.header | {"passed": passed, "median_ratio": medians, "results": results}
        options.json.write_text(json.dumps(document, separators=(",", ":")) + "\n")
        options.json.with_suffix(".md").write_text(text)
    return text, passed


def describe(result):
    names = ["resumed_s", "reported_s", "elections", "observed_s", "healed_s", "election_timeouts_ms"]
    figures = {name: result[name] for name in names if name in result} | result["effects"]
    lines = [", ".join(f"{name} {value}" for name, value in figures.items())]
    return "\n".join("  " + line for line in lines + [f"MISSED: {miss}" for miss in result["misses"]])


async def measure(options, results):
    network = Network()
    await network.start(options.directory)
    clusters = []
    if "quorate" in options.stores:
        clusters.append(Quorate("Quorate", options.launcher, options, await network.add_site("quorate")))
    if "etcd" in options.stores:
        options.header["versions"] = {"etcd": Etcd.version()}
        clusters.append(Etcd("etcd", [], options, await network.add_site("etcd")))
    for cluster in clusters:
        for node in NODES:
            cluster.start(node)
    for cluster in clusters:
        await cluster.poll("healthy cluster", Trial(cluster, network).is_healthy, POLL_INTERVAL_S)
    await asyncio.gather(*(Trial(cluster, network).warm_up() for cluster in clusters))
    for case in (case for case in CASES if case.name in options.cases):
        for target in (target for target in case.targets if target in options.targets):
            # While one store has its turn, the other is idle, and its timeouts return to normal.
            for cluster in (each for each in clusters if case.etcd or isinstance(each, Quorate)):
                print(f"{cluster.name}: {case.name}, {target}", file=sys.stderr)
                results.append(await Trial(cluster, network).run(case, target))
                print(describe(results[-1]), file=sys.stderr)
                save(options, results)
    for cluster in clusters:
        for node in NODES:
            await cluster.stop(node, subprocess.Popen.kill)


def parse_options():
    def some_of(names, groups):
        def parse(text):
            chosen = [name for word in text.split(",") for name in groups.get(word, [word])]
            if unknown := [name for name in chosen if name not in names]:
                expected = ", ".join([*groups, *names])
                raise argparse.ArgumentTypeError(f"{unknown[0]} is not one of {expected}")
            return chosen

        return {"type": parse, "default": names}

    faults = [case.name for case in CASES if isinstance(case, Fault)]
    stresses = [case.name for case in CASES if case.name not in faults]
    parser = argparse.ArgumentParser(prog="bench/partial-faults", usage="see bench/partial-faults --help")
    for name in "directory", "launcher", "jcmd", "agent":
        parser.add_argument(f"--{name}", type=Path, required=True)
    parser.add_argument("--header", type=json.loads, required=True)
    parser.add_argument("--stores", **some_of(["quorate", "etcd"], {}))
    parser.add_argument("--cases", **some_of(faults + stresses, {"faults": faults, "false-alarms": stresses}))
    parser.add_argument("--targets", **some_of(EVERY_TARGET, {}))
    defaults = {"watch": 6, "seconds": 60, "warm-up": 60, "settle": 15, "attempt-ms": 500}
    for name, default in defaults.items():
        parser.add_argument(f"--{name}", type=positive, default=default)
    parser.add_argument("--set", action="append", default=["insecure=true"])
    parser.add_argument("--json", type=Path)
    parser.set_defaults(port=7400)
    return parser.parse_args()


def main():
    # This is the first process of a PID namespace, so its exit kills everything that it started.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(143))
    options = parse_options()
    results = []
    try:
        asyncio.run(measure(options, results))
    except Exception:
        traceback.print_exc()
        print(f"bench/partial-faults: the measurement failed; see {options.directory}", file=sys.stderr)
        sys.exit(3)
    text, passed = save(options, results)
    print(text, end="")
    for data in options.directory.glob("*/n?"):
        shutil.rmtree(data)
    if not passed:
        sys.exit(f"bench/partial-faults: Quorate missed a limit; the logs are in {options.directory}")


if __name__ == "__main__":
    main()
