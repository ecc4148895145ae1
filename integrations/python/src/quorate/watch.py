"""Streams of changes that resume automatically."""

import asyncio
import json
import random
import time
from collections.abc import AsyncIterator
from typing import Self

import httpx

from ._calls import Calls
from ._transport import Json, Kind, Request
from .errors import Outcome, QuorateError, UnavailableError
from .models import Document, KeyValue, WatchEvent

# A node sends a progress mark every second, so this much silence means that it is dead.
_SILENCE = 5.0
_BUFFERED_EVENTS = 256
_EVENT_TYPES = ("put", "delete", "expire", "drop", "snapshot_complete")


class AsyncWatch:
    """An iterator over changes, in the order in which they were applied.

    The watch starts when its `async with` block is entered or the first event is requested. After
    that, it resumes on another endpoint without gaps or duplicates whenever a connection fails,
    and keeps trying until it is closed. A slow consumer pauses the stream and loses nothing.

    Iteration raises `CursorExpiredError` or `RolledBackError` if the watch cannot continue without
    a gap, and `PermissionDeniedError` if access is revoked. One task at a time may read from it.
    """

    def __init__(self, calls: Calls, target: Json, start: Json) -> None:
        self._calls = calls
        self._query = target | calls.read_options
        # The position at which the next connection starts.
        self._position = start
        self._cursor: str | None = start.get("cursor")
        # A string in the queue is the cursor of a progress mark, and None wakes the consumer.
        self._queue = asyncio.Queue[WatchEvent | str | None](_BUFFERED_EVENTS)
        self._established = asyncio.Event()
        self._reader: asyncio.Task[None] | None = None
        self._error: Exception | None = None
        self._closed = False

    @property
    def cursor(self) -> str | None:
        """The position up to which all events have been returned. Save it to resume later."""
        return self._cursor

    async def poll(self, timeout: float | None = None) -> WatchEvent | None:
        """Returns the next event, or None if `timeout` seconds pass or the watch is closed."""
        await self._start()
        try:
            async with asyncio.timeout(timeout):
                while not self._closed:
                    if self._error is not None and self._queue.empty():
                        raise self._error
                    item = await self._queue.get()
                    if isinstance(item, WatchEvent):
                        self._cursor = item.cursor
                        return item
                    self._cursor = item or self._cursor
        except TimeoutError:
            pass
        return None

    async def close(self) -> None:
        """Ends the watch and any iteration over it."""
        self._closed = True
        self._wake()
        if self._reader is not None:
            self._reader.cancel()
            await asyncio.wait([self._reader])

    async def __aenter__(self) -> Self:
        try:
            await self._start()
            if self._error is not None and self._queue.empty():
                raise self._error
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> WatchEvent:
        event = await self.poll()
        if event is None:
            raise StopAsyncIteration
        return event

    async def _start(self) -> None:
        if self._reader is None and not self._closed:
            self._reader = self._calls.transport.spawn(self._read())
            self._reader.add_done_callback(self._on_reader_done)
        await self._established.wait()

    def _on_reader_done(self, reader: asyncio.Task[None]) -> None:
        if reader.cancelled():
            self._closed = True
            self._wake()

    def _wake(self) -> None:
        self._established.set()
        if self._queue.empty():
            self._queue.put_nowait(None)

    async def _read(self) -> None:
        """Fills the queue, and reconnects until the watch is closed or fails permanently."""
        give_up = time.monotonic() + self._calls.timeout
        try:
            while True:
                try:
                    await self._read_connection()
                except UnavailableError:
                    if not self._established.is_set() and time.monotonic() >= give_up:
                        raise
                await asyncio.sleep(random.uniform(0.02, 0.1))
        except Exception as error:
            if isinstance(error, QuorateError):
                error.outcome = Outcome.NOT_APPLIED
            self._error = error
            if self._established.is_set():
                self._wake()
            self._established.set()

    async def _read_connection(self) -> None:
        query = self._query | self._position
        request = Request(Kind.READ, "GET", "/v1/watch", self._calls.timeout, query, stream=True)
        response = await self._calls.transport.send(request)
        try:
            async for name, data in _server_sent_events(response):
                if name == "error":
                    raise QuorateError._from_json(data)
                item = _event(name, data)
                if isinstance(item, str) and not self._established.is_set():
                    self._cursor = item
                else:
                    await self._queue.put(item)
                self._position = {"cursor": data["cursor"]}
                self._established.set()
            raise UnavailableError(f"{response.url.host} ended the watch")
        except UnavailableError:
            self._calls.transport.avoid(response.url, Kind.READ)
            raise
        finally:
            await response.aclose()


def _event(name: str, data: Json) -> WatchEvent | str:
    """Returns the event, or only its cursor if it is a progress mark or of an unknown type."""
    if name not in _EVENT_TYPES:
        return str(data["cursor"])
    return WatchEvent(
        data["type"],
        int(data["revision"]),
        data["cursor"],
        KeyValue._from_json(data) if "key" in data or "key_base64" in data else None,
        Document._from_json(data["document"] | {"vector_omitted": True})
        if "document" in data
        else None,
        data.get("last_in_transaction", True),
        data.get("snapshot", False),
    )


async def _server_sent_events(response: httpx.Response) -> AsyncIterator[tuple[str, Json]]:
    """Yields the name and data of each complete event.

    This splits bytes, because `aiter_lines` also splits at separators that JSON strings may hold.
    """
    chunks = response.aiter_bytes()
    pending, name, data = b"", "", b""
    while True:
        try:
            async with asyncio.timeout(_SILENCE):
                chunk = await anext(chunks, None)
        except (TimeoutError, httpx.RequestError) as e:
            raise UnavailableError(f"the watch on {response.url.host} failed: {e!r}") from e
        if chunk is None:
            return
        *lines, pending = (pending + chunk).split(b"\n")
        for line in lines:
            field, _, value = line.rstrip(b"\r").partition(b":")
            if field == b"event":
                name = value.strip().decode()
            elif field == b"data":
                data += value
            elif not line.strip() and data:
                yield name, json.loads(data)
                name, data = "", b""
