"""Network namespaces on a bridge, with a name server, a proxy and a firewall.

The process must have its own network and mount namespaces, whose end removes all of this.
"""

import asyncio
import contextlib
import json
import socket
import subprocess

from clusters import NODES

SUBNET = "10.77.0"
GATEWAY = f"{SUBNET}.100"  # the address of the clients, the name server and the proxy
PROXY_PORT = 3128


async def run(*command, stdin="", accept=(0,)):
    """Runs a program to its end, and returns its output."""
    command = [str(word) for word in command]
    done = await asyncio.to_thread(
        subprocess.run, command, input=stdin, capture_output=True, text=True
    )
    if done.returncode not in accept:
        raise RuntimeError(f"{' '.join(command)} failed: {done.stdout}{done.stderr}")
    return done.stdout


class Namespaces:
    """Places each node of a cluster in its own network namespace."""

    def __init__(self, name, first_address):
        self.name = name
        self.first_address = first_address

    def address(self, node):
        return f"{SUBNET}.{self.first_address + node}"

    def host(self, node):
        return f"n{node}.{self.name}.test"

    def device(self, node):
        """Returns the name of the node's port on the bridge, and of its namespace."""
        return f"{self.name}{node}"

    def enter(self, node):
        return ["ip", "netns", "exec", self.device(node)]


class NameServer(asyncio.DatagramProtocol):
    """Answers queries for the nodes' IPv4 addresses (RFC 1035, section 4)."""

    def __init__(self):
        self.addresses = {}

    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, query, sender):
        labels, end = [], 12
        while length := query[end]:
            labels.append(query[end + 1 : end + 1 + length].decode())
            end += 1 + length
        address = self.addresses.get(".".join(labels).lower())
        answer = b""
        if address and query[end + 1 : end + 3] == b"\0\1":
            # A pointer to the name, type A, class IN, a time to live of 5 s, and the length.
            answer = bytes.fromhex("c00c 0001 0001 00000005 0004") + socket.inet_aton(address)
        header = bytes([0x85, 0x80 if address else 0x83, 0, 1, 0, bool(answer), 0, 0, 0, 0])
        self.transport.sendto(query[:2] + header + query[12 : end + 5] + answer, sender)


class Network:
    """Connects the namespaces to this process, and to each other."""

    def __init__(self):
        self.names = NameServer()
        self.proxy_requests = 0

    async def start(self, directory):
        await run("ip", "link", "set", "lo", "up")
        await run("ip", "link", "add", "br0", "up", "type", "bridge")
        await run("ip", "address", "add", f"{GATEWAY}/24", "dev", "br0")
        await run("mount", "--mkdir", "-t", "tmpfs", "none", "/run/netns")
        files = {"resolv.conf": f"nameserver {GATEWAY}", "nsswitch.conf": "hosts: files dns"}
        for name, line in files.items():
            (directory / name).write_text(line + "\n")
            await run("mount", "--bind", directory / name, f"/etc/{name}")
        loop = asyncio.get_running_loop()
        await loop.create_datagram_endpoint(lambda: self.names, (GATEWAY, 53))
        await asyncio.start_server(self.refuse_proxy_request, GATEWAY, PROXY_PORT)

    async def refuse_proxy_request(self, reader, writer):
        self.proxy_requests += 1
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n")

    async def add_site(self, name):
        site = Namespaces(name, 1 + len(self.names.addresses))
        for node in NODES:
            device = site.device(node)
            outside = f"""netns add {device}
                link add {device} up master br0 type veth peer name eth0 netns {device}"""
            inside = f"""link set lo up
                link set eth0 up
                address add {site.address(node)}/24 dev eth0"""
            await run("ip", "-batch", "-", stdin=outside + "\n")
            await run("ip", "-netns", device, "-batch", "-", stdin=inside + "\n")
            self.names.addresses[site.host(node)] = site.address(node)
        return site


@contextlib.asynccontextmanager
async def dropping(name, matches, effects, hook="forward"):
    """Drops packets on the bridge, so that the sender's kernel reports no error.

    The hook "forward" sees the packets between nodes, and "input" and "output" those to and from
    this process. The number of dropped packets is added to effects, under the given name.
    """
    table = ["table", "bridge", name]
    rules = "".join(f"{match} counter drop; " for match in matches)
    await run("nft", *table, f"{{ chain c {{ type filter hook {hook} priority 0; {rules} }}; }}")
    try:
        yield
    finally:
        listing = json.loads(await run("nft", "--json", "list", *table))["nftables"]
        await run("nft", "delete", *table)
        steps = [step for item in listing for step in item.get("rule", {}).get("expr", [])]
        effects[name] = sum(step["counter"]["packets"] for step in steps if "counter" in step)
