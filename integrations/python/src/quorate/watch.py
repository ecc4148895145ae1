"""Streams of changes that resume automatically."""

import asyncio
import contextlib
import json
import logging
import random
import time
from collections.abc import AsyncIterator
from typing import Self

import httpx

from ._calls import Calls
from ._transport import Json, Kind, Request
from ._values import optional_seconds
from .errors import CallCanceledError, Outcome, QuorateError, UnauthenticatedError, UnavailableError
from .models import Document, KeyValue, WatchEvent

_log = logging.getLogger("quorate")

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
    Like a generator, a watch is closed when it is no longer referenced.
    """

    def __init__(self, calls: Calls, target: Json, start: Json) -> None:
        # The background task refers only to the stream, so that this object can be collected.
        self._stream = _Stream(calls, target, start)

    def __del__(self) -> None:
        if (reader := self._stream.reader) is not None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                reader.get_loop().call_soon_threadsafe(reader.cancel)

    @property
    def cursor(self) -> str | None:
        """The position up to which all events have been returned. Save it to resume later."""
        return self._stream.cursor

    @property
    def connected(self) -> bool:
        """Whether the watch is receiving changes. Noticing a frozen node takes 5 seconds."""
        return self._stream.connected

    async def poll(self, timeout: float | None = None) -> WatchEvent | None:
        """Returns the next event, or None if `timeout` seconds pass or the watch is closed."""
        timeout = optional_seconds("timeout", timeout)
        await self._stream.start()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                return await self._stream.next()
        return None

    async def close(self) -> None:
        """Ends the watch and any iteration over it."""
        await self._stream.close()

    async def __aenter__(self) -> Self:
        try:
            await self._stream.start()
            self._stream.check()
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


class _Stream:
    """The buffered events of a watch, and the background task that receives them."""

    def __init__(self, calls: Calls, target: Json, start: Json) -> None:
        self._calls = calls
        self._target = target
        # The position at which the next connection starts.
        self._position = start
        # A string in the queue is the cursor of a progress mark, and None wakes the consumer.
        self._queue = asyncio.Queue[WatchEvent | str | None](_BUFFERED_EVENTS)
        self._established = asyncio.Event()
        self._error: Exception | None = None
        self._closed = False
        self._warned = False
        self.reader: asyncio.Task[None] | None = None
        self.cursor: str | None = start.get("cursor")
        self.connected = False

    async def start(self) -> None:
        if self.reader is None and not self._closed:
            self.reader = self._calls.transport.spawn(self._read())
            self.reader.add_done_callback(self._on_reader_done)
        await self._established.wait()

    def check(self) -> None:
        """Raises the error that has ended the stream, once all earlier events are consumed."""
        if self._error is not None and self._queue.empty():
            raise self._error

    async def next(self) -> WatchEvent | None:
        while not self._closed:
            self.check()
            item = await self._queue.get()
            if isinstance(item, WatchEvent):
                self.cursor = item.cursor
                return item
            self.cursor = item or self.cursor
        return None

    async def close(self) -> None:
        self._closed = True
        self._wake()
        if self.reader is not None and not self.reader.done():
            self.reader.cancel()
            await asyncio.wait([self.reader])

    def _on_reader_done(self, reader: asyncio.Task[None]) -> None:
        if reader.cancelled():
            self._closed |= self._calls.transport.closed
            self._error = CallCanceledError(
                "the event loop of this watch has ended; start a new watch at its cursor"
            )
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
                except UnavailableError as error:
                    if self.connected:
                        give_up = time.monotonic() + self._calls.timeout
                    elif time.monotonic() >= give_up:
                        if not self._established.is_set():
                            raise
                        self._warn(error)
                finally:
                    self.connected = False
                await asyncio.sleep(random.uniform(0.02, 0.1))
        except Exception as error:
            if isinstance(error, QuorateError):
                error.outcome = Outcome.NOT_APPLIED
            self._error = error
            if self._established.is_set():
                self._wake()
            self._established.set()

    def _warn(self, error: QuorateError) -> None:
        if not self._warned:
            self._warned = True
            _log.warning("a watch is disconnected and keeps trying to resume: %s", error.message)

    async def _read_connection(self) -> None:
        query = self._target | self._calls.read_options | self._position
        request = Request(Kind.READ, "GET", "/v1/watch", self._calls.timeout, query, stream=True)
        response = await self._calls.transport.send(request)
        try:
            async for name, data in _server_sent_events(response):
                if name == "error":
                    raise QuorateError._from_json(data)
                self.connected = True
                if self._warned:
                    self._warned = False
                    _log.info("a watch has resumed on %s", response.url.host)
                item = _event(name, data)
                if isinstance(item, str) and not self._established.is_set():
                    self.cursor = item
                else:
                    await self._queue.put(item)
                self._position = {"cursor": data["cursor"]}
                self._established.set()
            raise UnavailableError(f"{response.url.host} ended the watch")
        except UnauthenticatedError as error:
            # The stream has outlived its credentials. The next one uses the current files.
            raise UnavailableError(error.message) from error
        except UnavailableError:
            await self._calls.transport.avoid(response.url, Kind.READ)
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
        KeyValue._optional(data.get("previous")),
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
        except Exception as e:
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
