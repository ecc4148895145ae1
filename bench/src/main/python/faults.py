"""The faults and loads of bench/partial-faults.

Each is a context manager that receives the trial. It counts what it did in trial.effects, and the
benchmark fails if a count is 0.
"""

import asyncio
import contextlib
import json
import os
import signal
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from clusters import GRPC, NODES, RAFT
from network import GATEWAY, PROXY_PORT, dropping, run

BUSY_PROCESSES = 12


def addresses(trial, nodes):
    return "{ " + ", ".join(trial.cluster.site.address(node) for node in nodes) + " }"


def inbound(trial):
    return f"ip daddr {addresses(trial, trial.nodes)}"


def outbound(trial):
    return f"ip saddr {addresses(trial, trial.nodes)}"


def drop(*directions, match="", port=None):
    """Returns a fault that drops packets between the trial's nodes and their peers."""

    def inject(trial):
        matches = [f"{direction(trial)} {match}" for direction in directions]
        if port is not None:
            ports = ", ".join(str(trial.cluster.port(node, port)) for node in NODES)
            matches = [f"{each} tcp dport {{ {ports} }}" for each in matches]
        return dropping("dropped_packets", matches, trial.effects)

    return inject


isolate = drop(inbound, outbound)
drop_large_packets = drop(inbound, outbound, match="ip length > 1450")


def cut_link(trial):
    """Cuts the link to another follower. Either end may be reported."""
    other = next(node for node in NODES if node not in (trial.leader, *trial.nodes))
    trial.nodes.append(other)
    return dropping("dropped_packets", [f"{inbound(trial)} {outbound(trial)}"], trial.effects)


async def reset_connections(trial, condition=""):
    sockets = ""
    for node in trial.nodes:
        peers = " or ".join(f"dst {trial.cluster.site.address(n)}" for n in NODES if n != node)
        command = ["ss", "--kill", "--tcp", "--no-header", "--numeric", f"( {peers} ) {condition}"]
        sockets += await run(*trial.cluster.site.enter(node), *command)
    trial.effects["reset_connections"] = len(sockets.splitlines())


@contextlib.asynccontextmanager
async def prevent_reconnection(trial):
    async with drop(inbound, outbound, match="tcp flags & (syn | ack) == syn")(trial):
        await reset_connections(trial)
        yield


def drop_client_traffic(trial):
    return dropping("dropped_packets", [inbound(trial)], trial.effects, "output")


@contextlib.asynccontextmanager
async def interrupt_without_dns(trial):
    async def interrupt():
        async with isolate(trial):
            await asyncio.sleep(3)

    site = trial.cluster.site
    queries = f"ip saddr {addresses(trial, NODES)} udp dport 53"
    async with dropping("dropped_queries", [queries], trial.effects, "input"):
        # A store need not look up a name, so one lookup shows that the name server is silent.
        await run(*site.enter(0), "timeout", 0.1, "getent", "hosts", site.host(0), accept=[124])
        trial.begin()
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(interrupt())
            yield


@contextlib.asynccontextmanager
async def running(command, **options):
    """Runs a program in its own session, and kills it afterward."""
    process = subprocess.Popen(command, start_new_session=True, **options)
    try:
        yield process
    finally:
        process.kill()
        await asyncio.to_thread(process.wait)


def pids(trial):
    return [trial.cluster.processes[node].pid for node in trial.nodes]


def delay_fsync(delay):
    """Returns a fault that uses strace, because Go programs bypass the C library."""

    @contextlib.asynccontextmanager
    async def inject(trial):
        log = trial.cluster.directory / "strace.log"
        calls = "fsync,fdatasync"
        command = ["strace", "--follow-forks", f"--trace={calls}", "--signal=none"]
        command += [f"--inject={calls}:delay_enter={delay}", *(f"-p{pid}" for pid in pids(trial))]

        async def attached():
            return log.read_text().count(" attached") >= len(trial.nodes) or None

        with log.open("w") as output:
            async with running(command, stderr=output):
                await trial.cluster.poll(f"attached strace in {log}", attached, 0.005)
                trial.begin()
                yield
        trial.effects["delayed_fsyncs"] = log.read_text().count("sync(")

    return inject


@contextlib.asynccontextmanager
async def pause(trial):
    (pid,) = pids(trial)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
        states = [task.read_text() for task in Path(f"/proc/{pid}/task").glob("*/status")]
        trial.effects["stopped_threads"] = sum("T (stopped)" in state for state in states)
    finally:
        os.kill(pid, signal.SIGCONT)


async def load_agent(trial, command):
    options = trial.cluster.options
    for pid in pids(trial):
        output = await run(options.jcmd, pid, "JVMTI.agent_load", options.agent, command)
        if "return code: 0" not in output:
            raise RuntimeError(f"the agent failed to run {command}: {output}")


@contextlib.asynccontextmanager
async def set_proxy(trial):
    """Sets the properties of a running node, because a restart would end its leadership."""
    before = trial.network.proxy_requests
    await load_agent(trial, f"proxy,{GATEWAY},{PROXY_PORT}")
    ports = [trial.cluster.port(node, GRPC) for node in NODES]
    trial.begin()
    await reset_connections(trial, f"and ( {' or '.join(f'dport = {port}' for port in ports)} )")
    # A leader may have no such connection of its own.
    del trial.effects["reset_connections"]
    yield
    properties = await run(trial.cluster.options.jcmd, pids(trial)[0], "VM.system_properties")
    trial.effects["proxy_properties"] = properties.count(f"proxyHost={GATEWAY}")
    await load_agent(trial, "no-proxy")
    if requests := trial.network.proxy_requests - before:
        trial.misses.append(f"the proxy received {requests} requests")


def block_threads(command):
    """Returns a fault that only a restart removes."""

    @contextlib.asynccontextmanager
    async def inject(trial):
        cluster, (node,) = trial.cluster, trial.nodes
        start = cluster.log(node).stat().st_size
        await load_agent(trial, command)
        trial.begin()
        yield
        log = cluster.log(node).read_bytes()[start:]
        trial.effects["blocked_threads"] = log.count(b"FaultAgent has blocked")
        await trial.stop(node, subprocess.Popen.kill)
        await trial.restart(node)

    return inject


@contextlib.asynccontextmanager
async def busy_processes(trial):
    async with contextlib.AsyncExitStack() as stack:
        spinner = ["sh", "-c", "while :; do :; done"]
        processes = [await stack.enter_async_context(running(spinner)) for _ in range(BUSY_PROCESSES)]
        yield
        trial.effects["busy_processes"] = sum(process.poll() is None for process in processes)


@contextlib.asynccontextmanager
async def puts(trial, clients=256, value_size=256, keys=100_000):
    """Runs `quorate bench put`, and starts the trial once its writes arrive."""
    cluster = trial.cluster
    options = {"clients": clients, "value-size": value_size, "keys": keys, "seconds": 3600}
    # A slow link needs 10 s for the callers' values, and the command exits if all requests time out.
    command = trial.command("bench", "put", "--warm-up=0", "--keep", "--timeout=30s")
    command += [f"--{name}={value}" for name, value in options.items()]

    async def operations():
        statuses = await asyncio.gather(*(cluster.call_json(n, "GET", "/status") for n in NODES))
        return max((int(status.get("operations", 0)) for status in statuses if status), default=0)

    async def other_writes():
        if process.poll() is not None:
            raise RuntimeError(f"quorate bench has exited; see {log.name}")
        count = await operations() - before
        # Each of the trial's clients may have one write in flight.
        return max(0, count - len(trial.acknowledged) + acknowledged - len(NODES)) or None

    acknowledged, before = len(trial.acknowledged), await operations()
    with (cluster.directory / "bench.log").open("a") as log:
        async with running(command, stdout=log, stderr=log) as process:
            await cluster.poll("write of quorate bench", other_writes, 0.2)
            trial.begin()
            yield
            trial.effects["puts"] = await other_writes()


@contextlib.asynccontextmanager
async def large_puts_over_slow_links(trial):
    """Uses the load and the links of bench/isolation."""
    devices = [trial.cluster.site.device(node) for node in NODES if node != trial.leader]
    limit = "root tbf rate 50mbit burst 16kb latency 400ms".split()
    for device in devices:
        await run("tc", "qdisc", "add", "dev", device, *limit)
    async with puts(trial, clients=64, value_size=1_000_000, keys=100):
        yield
    trial.effects["delayed_packets"] = 0
    for device in devices:
        queues = json.loads(await run("tc", "-json", "-stats", "qdisc", "show", "dev", device))
        trial.effects["delayed_packets"] += queues[0]["overlimits"]
        await run("tc", "qdisc", "del", "dev", device, "root")


@contextlib.asynccontextmanager
async def full_sync(trial):
    """Stops a follower until the leader has purged the entries that it needs."""
    cluster, (node,) = trial.cluster, trial.nodes
    await trial.stop(node, subprocess.Popen.terminate)
    start = cluster.log(node).stat().st_size
    leader_status = partial(cluster.call_json, trial.leader, "GET", "/status")
    last_index = int((await cluster.poll("status", leader_status, 0.1))["durable_index"])

    async def purged():
        status = await leader_status()
        return status and int(status["log_start_index"]) > last_index + 1 or None

    async with puts(trial, clients=4, value_size=1_000_000, keys=500):
        await cluster.poll("purge of the log", purged, 0.5)
    await trial.restart(node)
    await cluster.poll("healthy status", trial.is_healthy, 0.5)
    yield
    log = cluster.log(node).read_bytes()[start:]
    trial.effects["full_syncs"] = log.count(b"full sync done")


# These decide whether a fault impairs a member, given whether it leads at the end of the trial.
def always(leads):
    return True


def never(leads):
    return False


def as_leader(leads):
    return leads


def as_follower(leads):
    return not leads


@dataclass(frozen=True)
class Fault:
    """A fault after which the clients must resume within limit_s."""

    name: str
    title: str
    inject: Callable
    impairs: Callable = always
    targets: tuple = ("leader", "follower")
    etcd: bool = True
    stuck: bool = False

    @property
    def limit_s(self):
        return 20 if self.stuck else 10


@dataclass(frozen=True)
class Stress:
    """A condition that no election can improve. It lasts for a multiple of --seconds."""

    name: str
    title: str
    inject: Callable
    length: float = 0.5
    max_terms: int = 0
    targets: tuple = ("all",)
    etcd = False
    stuck = False


EVERY_TARGET = ("leader", "follower", "all")
ROTATION_TERMS = 2 * len(NODES)  # each member may try to lead twice

# The faults that need a restart come late, so that the others meet warm nodes.
CASES = [
    Fault("large-packets", "Packets over 1,450 bytes are dropped", drop_large_packets),
    Fault("inbound", "Packets from peers are dropped", drop(inbound)),
    Fault("outbound", "Packets to peers are dropped", drop(outbound)),
    Fault("link", "The link to one follower is cut", cut_link, as_leader),
    Fault("raft-in", "The Raft port is blocked inbound", drop(inbound, port=RAFT), as_follower),
    Fault("raft-out", "The Raft port is blocked outbound", drop(outbound, port=RAFT), as_leader),
    Fault("grpc-in", "The gRPC port is blocked inbound", drop(inbound, port=GRPC), etcd=False),
    Fault(
        "grpc-out",
        "The gRPC port is blocked outbound",
        drop(outbound, port=GRPC),
        as_follower,
        etcd=False,
    ),
    Fault("reconnect", "Connections are reset, and new ones hang", prevent_reconnection),
    Fault(
        "loss",
        "Half of the packets are lost",
        drop(inbound, outbound, match="numgen random mod 2 == 0"),
    ),
    Fault("clients", "Packets from clients are dropped", drop_client_traffic, never),
    Fault("dns", "A 3 s interruption while DNS is silent", interrupt_without_dns, never, EVERY_TARGET),
    Fault("proxy", "The JVM has a proxy option", set_proxy, never, EVERY_TARGET, etcd=False),
    Fault("slow-disk", "Each fsync takes 1.2 s", delay_fsync("1200ms")),
    Fault("hung-disk", "No fsync returns", delay_fsync("3600s")),
    Fault("pause", "The process is paused", pause),
    Fault("deadlock", "Raft is deadlocked", block_threads("deadlock"), etcd=False, stuck=True),
    Fault("apply", "The apply thread is blocked", block_threads("apply"), etcd=False, stuck=True),
    Stress("all-slow-disks", "Each fsync takes 1.2 s on all nodes", delay_fsync("1200ms"), 1, ROTATION_TERMS),
    Stress("all-large-packets", "All links drop large packets", drop_large_packets, 1, ROTATION_TERMS),
    Stress("busy", "Twelve busy processes", busy_processes),
    Stress("put-256", "256 callers put as fast as they can", puts),
    Stress("slow-links", "Values of 1 MB over links of 50 Mbit/s", large_puts_over_slow_links),
    Stress("full-sync", "A follower needs a full sync", full_sync, 0, targets=("follower",)),
]
