"""Runs a bulk call and kills the leader in the middle of it, for PythonBulkIT.

Usage: kill_leader.py upsert|delete ROWS LEADER_PID ENDPOINTS, with the leader's endpoint first.
Prints the result of the call.
"""

import asyncio
import os
import signal
import sys

import httpx
import numpy

from quorate import AsyncClient, Client


class Killer(httpx.AsyncHTTPTransport):
    """Kills the leader when it has acknowledged the third batch, and loses that response.

    The client must then repeat a write that was applied, along with the others in flight.
    """

    def __init__(self, pid: int) -> None:
        super().__init__()
        self.pid = pid
        self.acknowledged = 0

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        response = await super().handle_async_request(request)
        self.acknowledged += response.is_success
        if response.is_success and self.acknowledged == 3:
            os.kill(self.pid, signal.SIGKILL)
            await response.aclose()
            raise httpx.ReadError("connection reset")
        return response


def upsert(rows: int, endpoints: str, killer: Killer) -> int:
    """Writes the IDs 0 to `rows` - 1, and ID 0 again after every 3,000 of them."""
    ids = [id for n in range(rows) for id in ([n, 0] if n % 3000 == 2999 else [n])]
    matrix = numpy.arange(len(ids), dtype="f4").repeat(8).reshape(-1, 8)
    metadata = ({"position": position} for position in range(len(ids)))
    with Client(endpoints, transport=killer, timeout=60) as client:
        return client.upsert_vectors("bulk", ids, matrix, metadata)


async def delete(rows: int, endpoints: str, killer: Killer) -> int:
    async with AsyncClient(endpoints, transport=killer, timeout=60) as client:
        return await client.delete_all("bulk", range(rows))


if __name__ == "__main__":
    operation, rows, pid, endpoints = sys.argv[1:]
    arguments = int(rows), endpoints, Killer(int(pid))
    print(upsert(*arguments) if operation == "upsert" else asyncio.run(delete(*arguments)))
