"""Starts three nodes of Quorate or etcd, and calls both through the same HTTP client."""

import argparse
import asyncio
import base64
import json
import os
import subprocess
from pathlib import Path
from time import monotonic

NODES = range(3)
GRPC, RAFT, HTTP = range(3)  # offsets of a node's ports; etcd's peer port takes the place of RAFT
CALL_TIMEOUT_S = 1
RETRY_DELAY_S = 0.02
START_TIMEOUT_S = 120
MAX_LISTED_KEYS = 10_000


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"must be at least 1, but is {text}")
    return int(text)


class Loopback:
    """Places all nodes on the loopback interface."""

    name = "cluster"

    def address(self, node):
        return "127.0.0.1"

    host = address

    def enter(self, node):
        """Returns the command that runs its arguments on the node's host."""
        return []


class Cluster:
    """Three processes, with pooled HTTP connections to each."""

    def __init__(self, name, options, site):
        self.name = name
        self.options = options
        self.site = site or Loopback()
        self.directory = options.directory / self.site.name
        self.processes = {}
        self.idle = [[] for _ in NODES]

    def port(self, node, offset):
        return self.options.port + 10 * node + offset

    def log(self, node):
        return self.directory / f"n{node}.log"

    def start(self, node):
        self.directory.mkdir(exist_ok=True)
        command = [*self.site.enter(node), *self.command(node)]
        with self.log(node).open("a") as log:
            # Linux divides the CPU time between sessions, as it would between services.
            self.processes[node] = subprocess.Popen(
                command, stdout=log, stderr=log, start_new_session=True
            )

    async def stop(self, node, send_signal):
        send_signal(self.processes[node])
        await asyncio.to_thread(self.processes[node].wait)
        self.disconnect(node)

    def cpu_s(self, node):
        """Returns the CPU time of a running node, including that of its launcher."""
        fields = Path(f"/proc/{self.processes[node].pid}/stat").read_text().rpartition(")")[2]
        return sum(map(int, fields.split()[11:15])) / os.sysconf("SC_CLK_TCK")

    def memory_mib(self, node):
        """Returns the resident memory of a running node, without mapped files."""
        status = Path(f"/proc/{self.processes[node].pid}/status").read_text()
        return int(status.partition("RssAnon:")[2].split()[0]) // 1024

    def disconnect(self, node):
        while self.idle[node]:
            self.idle[node].pop()[1].close()

    async def request(self, node, method, path, body=None, timeout=CALL_TIMEOUT_S):
        """Returns the response's status and body, or two times None if there is no response."""
        writer = None
        text = "" if body is None else json.dumps(body)
        address = self.site.address(node)
        try:
            async with asyncio.timeout(timeout):
                if self.idle[node]:
                    reader, writer = self.idle[node].pop()
                else:
                    reader, writer = await asyncio.open_connection(address, self.port(node, HTTP))
                writer.write(
                    f"{method} {path} HTTP/1.1\r\nHost: {address}\r\nContent-Type: application/json\r\n"
                    f"Content-Length: {len(text)}\r\n\r\n{text}".encode()
                )
                head = (await reader.readuntil(b"\r\n\r\n")).lower()
                content = await read_body(reader, head)
            if b"connection: close" not in head:
                self.idle[node].append((reader, writer))
                writer = None
            return int(head[9:12]), content
        except (OSError, EOFError):
            self.disconnect(node)
            return None, None
        finally:
            if writer:
                writer.close()

    async def call(self, *request, **options):
        """Returns the response's body, or None unless the status is 200."""
        status, content = await self.request(*request, **options)
        return content if status == 200 else None

    async def call_json(self, *request, **options):
        content = await self.call(*request, **options)
        return content and json.loads(content)

    async def poll(self, what, attempt, interval):
        deadline = monotonic() + START_TIMEOUT_S
        while (result := await attempt()) is None:
            if monotonic() > deadline:
                raise RuntimeError(f"{self.name}: no {what} within {START_TIMEOUT_S} s")
            await asyncio.sleep(interval)
        return result

    async def leader(self):
        async def attempt():
            for node in NODES:
                if await self.is_leader(node):
                    return node
            return None

        return await self.poll("leader", attempt, RETRY_DELAY_S)

    async def restart(self, node):
        """Starts a stopped node, and returns the seconds until it is ready."""
        began = monotonic()
        self.start(node)
        await self.poll(f"ready n{node}", lambda: self.call(node, "GET", self.READY), 0.1)
        return monotonic() - began


async def read_body(reader, head):
    _, has_length, rest = head.partition(b"content-length:")
    if has_length:
        return await reader.readexactly(int(rest.split()[0]))
    content = b""
    while size := int(await reader.readuntil(b"\r\n"), 16):
        content += (await reader.readexactly(size + 2))[:-2]
    while await reader.readuntil(b"\r\n") != b"\r\n":  # etcd sends trailers
        pass
    return content


class Quorate(Cluster):
    READY = "/readyz"

    def __init__(self, name, launcher, options, site=None):
        super().__init__(name, options, site)
        self.launcher = launcher

    def endpoint(self, node):
        return f"{self.site.host(node)}:{self.port(node, GRPC)}"

    def command(self, node):
        settings = [
            f"node.name=n{node}",
            f"node.data_dir={self.directory}/n{node}",
            f"listen.host={self.site.address(node)}",
            f"listen.base_port={self.port(node, GRPC)}",
            f"advertise_host={self.site.host(node)}",
            "members=" + ",".join(f"n{n}={self.endpoint(n)}" for n in NODES),
            "memory.budget=2GiB",
            *self.options.set,
        ]
        return [self.launcher, "server", *(f"--set={setting}" for setting in settings)]

    async def put(self, node, key, value, timeout=CALL_TIMEOUT_S):
        return await self.call(node, "PUT", f"/v1/keys/{key}", {"value": value}, timeout)

    async def get(self, node, key, timeout=CALL_TIMEOUT_S):
        """Reads linearizably. Returns "" if the key does not exist, and None on failure."""
        status, content = await self.request(node, "GET", f"/v1/keys/{key}", None, timeout)
        if status == 200:
            return json.loads(content)["value"]
        return "" if status == 404 else None

    async def keys(self, node, prefix):
        """Lists keys linearizably. Returns None on failure."""
        path = f"/v1/keys?prefix={prefix}&keys_only=true&limit={MAX_LISTED_KEYS}"
        keys, page = set(), ""
        while reply := await self.call_json(node, "GET", path + page):
            keys |= {item["key"] for item in reply["items"]}
            if not reply.get("next_page"):
                return keys
            page = "&page=" + reply["next_page"]
        return None

    async def is_leader(self, node):
        status = await self.call_json(node, "GET", "/replication/status")
        return status and status["role"] in ("master", "leader")

    async def term(self, node):
        status = await self.call_json(node, "GET", "/status")
        return status and int(status["term"])

    def had_longest_log(self, node):
        elections = [line for line in self.log(node).read_text().splitlines() if "an election" in line]
        return bool(elections) and "has the longest log" in elections[-1]


class Etcd(Cluster):
    READY = "/health"

    def __init__(self, name, flags, options, site=None):
        super().__init__(name, options, site)
        self.flags = flags

    @staticmethod
    def version():
        return subprocess.check_output(["etcd", "--version"], text=True).split()[2]

    def command(self, node):
        def url(n, offset, host=self.site.host):
            return f"http://{host(n)}:{self.port(n, offset)}"

        return [
            "etcd",
            f"--name=n{node}",
            f"--data-dir={self.directory}/n{node}",
            "--initial-cluster=" + ",".join(f"n{n}={url(n, RAFT)}" for n in NODES),
            f"--listen-peer-urls={url(node, RAFT, self.site.address)}",
            f"--initial-advertise-peer-urls={url(node, RAFT)}",
            f"--listen-client-urls={url(node, HTTP, self.site.address)}",
            f"--advertise-client-urls={url(node, HTTP)}",
            *self.flags,
        ]

    async def put(self, node, key, value, timeout=CALL_TIMEOUT_S):
        body = {"key": encode(key), "value": encode(value)}
        return await self.call(node, "POST", "/v3/kv/put", body, timeout)

    async def get(self, node, key, timeout=CALL_TIMEOUT_S):
        reply = await self.call_json(node, "POST", "/v3/kv/range", {"key": encode(key)}, timeout)
        return reply and "".join(decode(item["value"]) for item in reply.get("kvs", []))

    async def keys(self, node, prefix):
        body = {"key": encode(prefix), "range_end": encode(prefix + "\x7f"), "keys_only": True}
        reply = await self.call_json(node, "POST", "/v3/kv/range", body)
        return reply and {decode(item["key"]) for item in reply.get("kvs", [])}

    async def is_leader(self, node):
        status = await self.call_json(node, "POST", "/v3/maintenance/status", {})
        return status and status.get("leader") == status["header"]["member_id"]

    async def term(self, node):
        status = await self.call_json(node, "POST", "/v3/maintenance/status", {})
        return status and int(status["raftTerm"])

    def had_longest_log(self, node):
        return False


def encode(text):
    return base64.b64encode(text.encode()).decode()


def decode(text):
    return base64.b64decode(text).decode()
