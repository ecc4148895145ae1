"""Runs one client for ClientScenariosIT, which describes the commands.

Usage: scenario_client.py blocking|asyncio NAME TTL OPTIONS, where OPTIONS are the client's
arguments as a JSON object. Each line of standard input is a command, and gets one line of output.
"""

import asyncio
import inspect
import json
import logging
import sys
from typing import Any

from quorate import AsyncClient, Client, QuorateError


async def result(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


async def main(kind: str, name: str, ttl: str, options: str) -> None:
    client: Any = (Client if kind == "blocking" else AsyncClient)(**json.loads(options))
    watch = client.watch(name, snapshot=True)
    lock = client.lock(name, ttl=float(ttl))
    await result(watch.poll())  # The end of the empty snapshot.
    await result(lock.acquire())

    async def execute(command: str) -> str:
        match command:
            case "put":
                return f"put {(await result(client.put(name, ''))).version}"
            case "delete":
                return "delete" if (await result(client.delete(name))).deleted else "missing"
            case "poll":
                event = await result(watch.poll(60))
                return f"put {event.kv.version}" if event.type == "put" else str(event.type)
            case "held":
                return str(lock.held).lower()
        raise ValueError(f"unknown command {command}")

    while command := (await asyncio.to_thread(sys.stdin.readline)).strip():
        try:
            print(await execute(command), flush=True)
        except QuorateError as error:
            logging.warning("%s failed: %s", command, error)
            print(error.code, error.outcome, flush=True)


if __name__ == "__main__":
    logging.basicConfig(format=f"%(asctime)s {sys.argv[2]}: %(message)s")
    asyncio.run(main(*sys.argv[1:]))
