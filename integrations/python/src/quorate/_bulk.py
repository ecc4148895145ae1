"""Sends any number of items as batches, a few of which are in flight at a time."""

import asyncio
import inspect
import time
from collections import deque
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, Generic, TypeVar

from ._calls import Calls
from ._values import check_iterable
from .errors import BulkWriteError, CallCanceledError, Outcome, QuorateError, TooLargeError

T = TypeVar("T")
R = TypeVar("R")

Progress = Callable[[int], object]
"""A function that receives how many items, counted from the first, have been applied."""

MAX_BYTES = 1 << 20
_MAX_ITEMS = 1000
_MAX_IN_FLIGHT = 4


@dataclass
class _Batch(Generic[T, R]):
    ids: list[str] = field(default_factory=list)
    items: list[T] = field(default_factory=list)
    size: int = 0
    kind: str | None = None
    outcomes: list[Outcome] = field(default_factory=list)
    acknowledged: int = 0
    results: list[R] = field(default_factory=list)
    task: asyncio.Task[None] | None = None


class Bulk(Generic[T, R]):
    """One bulk call.

    `read` and `write` run where the caller runs, which for the blocking client is the caller's
    thread. They consume the input and report progress. `_submit`, `_wait` and `_send` run on the
    event loop, and never call the user's code.

    Args:
        calls: The options of the requests.
        encode: Returns the document ID of an input item, its JSON form, and its size in bytes.
        send: Sends one request.
        kind: Classifies an encoded item. Different kinds never share a batch; None fits any batch.
    """

    def __init__(
        self,
        calls: Calls,
        encode: Callable[[Any], tuple[str, T, int]],
        send: Callable[[list[T]], Awaitable[R]],
        kind: Callable[[T], str | None] = lambda item: None,
    ) -> None:
        self._calls = calls
        self._encode = encode
        self._request = send
        self._kind = kind
        # The number of leading items that were acknowledged, their results, and the later batches.
        self._completed = 0
        self._results: list[R] = []
        self._pending = deque[_Batch[T, R]]()
        self._items_per_request = _MAX_ITEMS
        self._in_flight_limit = _MAX_IN_FLIGHT
        self._error: BaseException | None = None

    async def read(self, name: str, items: Iterable[Any] | AsyncIterable[Any]) -> list[R]:
        """Returns the results of all requests in order, or raises the first error."""
        await self._run(name, items, None)
        if self._error is not None:
            raise self._error
        return self._results

    async def write(
        self, name: str, items: Iterable[Any] | AsyncIterable[Any], progress: Progress | None
    ) -> list[R]:
        """Returns the results of all requests in order, or raises `BulkWriteError`."""
        if self._calls.idempotency_key is not None:
            raise ValueError("a bulk call sends several writes, and cannot use one idempotency key")
        self._calls.check_callback("progress", progress)
        try:
            await self._run(name, items, progress)
        except BaseException as interruption:
            if isinstance(interruption, Exception):
                raise
            raise interruption from self._report(interruption)
        if self._error is None:
            return self._results
        raise self._report(self._error) from self._error

    def _report(self, cause: BaseException) -> BulkWriteError:
        outcomes = [
            pair for batch in self._pending for pair in zip(batch.ids, batch.outcomes, strict=True)
        ]
        acknowledged = self._pending[0].acknowledged if self._pending else 0
        return BulkWriteError._of(cause, self._completed + acknowledged, outcomes[acknowledged:])

    async def _run(self, name: str, items: Any, progress: Progress | None) -> None:
        """Sends the items, and leaves the first failure in `_error`."""
        is_async = isinstance(items, AsyncIterable) and not self._calls.blocking
        if not is_async:
            check_iterable(name, items)
        # An iterator that blocks the event loop would make the requests in flight time out.
        may_block_loop = not (self._calls.blocking or is_async or isinstance(items, Sequence))
        source = aiter(items) if is_async else iter(items)
        reported = 0

        async def wait(keep: int) -> None:
            nonlocal reported
            await self._calls.on_loop(lambda: self._wait(lambda: len(self._pending) <= keep))
            if progress is not None and self._error is None and self._completed > reported:
                reported = self._completed
                if inspect.isawaitable(result := progress(reported)):
                    await result

        async def submit(batch: _Batch[T, R]) -> None:
            waited = await self._calls.on_loop(lambda: self._submit(batch))
            if not may_block_loop:
                await wait(keep=_MAX_IN_FLIGHT)
            elif waited or len(self._pending) == _MAX_IN_FLIGHT:
                await wait(keep=0)

        batch = _Batch[T, R]()
        input_error = None
        try:
            try:
                while self._error is None:
                    try:
                        item = await anext(source, _END) if is_async else next(source, _END)
                        if item is _END:
                            break
                        id, encoded, size = self._encode(item)
                    except Exception as error:
                        # As in a loop of single writes, the earlier items are still applied.
                        input_error = error
                        break
                    full = len(batch.ids) == _MAX_ITEMS or batch.size + size > MAX_BYTES
                    kind = self._kind(encoded)
                    conflicts = kind and batch.kind and kind != batch.kind
                    if (full or conflicts) and batch.ids:
                        await submit(batch)
                        batch = _Batch()
                    batch.ids.append(id)
                    batch.items.append(encoded)
                    batch.size += size
                    batch.kind = batch.kind or kind
                # Empty input is sent too, so that a missing collection is always reported.
                if batch.ids or not (input_error or self._completed or self._pending):
                    await submit(batch)
                for keep in reversed(range(len(self._pending))):
                    await wait(keep)
            except Exception as error:
                self._fail(error)
                if any(batch.task and not batch.task.done() for batch in self._pending):
                    await wait(keep=0)
        except BaseException as error:
            self._fail(error)
            for task in [batch.task for batch in list(self._pending)]:
                if task is not None and not task.done():
                    task.get_loop().call_soon_threadsafe(task.cancel)
            if not isinstance(error, Exception):
                raise
        if input_error is not None:
            self._fail(input_error)

    def _fail(self, error: BaseException) -> None:
        if self._error is None:
            self._error = error

    async def _submit(self, batch: _Batch[T, R]) -> bool:
        """Starts a batch once there is room, and returns whether it had to wait for that.

        A batch also waits for earlier ones with one of its IDs, so that the last write wins.
        """
        ids = set(batch.ids)

        def ready() -> bool:
            return len(self._pending) < self._in_flight_limit and all(
                ids.isdisjoint(earlier.ids) for earlier in self._pending
            )

        waited = not ready()
        await self._wait(ready)
        if self._error is None:
            batch.task = self._calls.transport.spawn(self._send(batch))
        batch.outcomes = [Outcome.UNKNOWN if batch.task else Outcome.NOT_APPLIED] * len(batch.ids)
        self._pending.append(batch)
        return waited

    async def _wait(self, condition: Callable[[], bool]) -> None:
        """Waits for the condition, or after a failure, until no request is in flight."""
        while True:
            tasks = [batch.task for batch in self._pending if batch.task]
            if any(task.cancelled() for task in tasks):
                self._fail(CallCanceledError("the client is closed"))
            while self._pending and (first := self._pending[0]).results:
                if first.acknowledged < len(first.ids):
                    break
                self._completed += first.acknowledged
                self._results += self._pending.popleft().results
            running = [task for task in tasks if not task.done()]
            if not running or (self._error is None and condition()):
                return
            await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)

    async def _send(self, batch: _Batch[T, R]) -> None:
        """Sends a batch, in several requests if the server rejects it as too large.

        That cannot be predicted, because the server also limits the work and the result.
        """
        sent = 0
        while self._error is None and (sent < len(batch.ids) or not batch.results):
            part = batch.items[sent : sent + self._items_per_request]
            started = time.monotonic()
            try:
                batch.results.append(await self._request(part))
            except Exception as error:
                outcome = error.outcome if isinstance(error, QuorateError) else Outcome.UNKNOWN
                rejected = isinstance(error, TooLargeError) and outcome is Outcome.NOT_APPLIED
                if rejected and len(part) > 1:
                    self._items_per_request = len(part) // 2
                    continue
                self._fail(error)
            else:
                outcome = Outcome.APPLIED
                batch.acknowledged += len(part)
                # Grow again, because the expensive items may be rare.
                grown = self._items_per_request + self._items_per_request // 8 + 1
                self._items_per_request = min(_MAX_ITEMS, grown)
                self._adapt(time.monotonic() - started)
            batch.outcomes[sent : sent + len(part)] = [outcome] * len(part)
            sent += len(part)
        batch.outcomes[sent:] = [Outcome.NOT_APPLIED] * (len(batch.ids) - sent)

    def _adapt(self, seconds: float) -> None:
        """Keeps requests well below a third of the timeout, after which they are sent again."""
        if seconds > self._calls.timeout / 5:
            self._in_flight_limit = max(1, self._in_flight_limit - 1)
        elif seconds < self._calls.timeout / 10:
            self._in_flight_limit = min(_MAX_IN_FLIGHT, self._in_flight_limit + 1)


_END = object()
