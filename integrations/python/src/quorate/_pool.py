"""The connections and background tasks that a client has on one event loop."""

import asyncio
import contextlib
import ssl
from collections import defaultdict
from collections.abc import AsyncGenerator, Coroutine, Iterator
from typing import Any, TypeVar

import httpx

T = TypeVar("T")

_MAX_IDLE_PER_ENDPOINT = 32


class Pool:
    """Reuses connections until they are discarded, and closes them when its event loop ends.

    Each connection is an httpx transport of its own. A shared transport could neither drop its idle
    connections nor change its certificates without also breaking the requests in progress.
    """

    def __init__(self, override: httpx.AsyncBaseTransport | None) -> None:
        self._override = override
        self._idle = defaultdict[httpx.URL, list[httpx.AsyncHTTPTransport]](list)
        self._tls: ssl.SSLContext | None = None
        self._tasks: set[asyncio.Task[Any]] = set()
        self._finalizer: AsyncGenerator[None, None] | None = None
        self._closed = False
        self._writes: set[asyncio.Event] = set()

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        """Marks a write, with all of its attempts, as in progress."""
        self._writes.add(done := asyncio.Event())
        try:
            yield
        finally:
            self._writes.remove(done)
            done.set()

    async def earlier_writes(self) -> None:
        for done in list(self._writes):
            await done.wait()

    def spawn(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """Runs background work until it ends or the pool is closed."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def send(
        self, request: httpx.Request, tls: ssl.SSLContext, limit: float, stream: bool
    ) -> httpx.Response:
        """Sends a request once, and reads the response unless it is a successful stream.

        Raises:
            TimeoutError: `limit` seconds have passed, or the pool was closed.
        """
        # anyio, which httpx uses, can swallow a cancellation or raise a spurious one.
        # In a task of its own, the request can neither outlast its limit nor cancel the caller.
        task = self.spawn(self._send(request, tls, stream))
        try:
            await asyncio.wait([task], timeout=limit)
            if not task.done() or task.cancelled():
                raise TimeoutError
        except BaseException:
            task.add_done_callback(self._close_response)
            _cancel_until_done(task)
            raise
        return task.result()

    async def discard(self, endpoint: httpx.URL | None = None) -> None:
        """Closes the idle connections to one endpoint, or to all."""
        for url in list(self._idle) if endpoint is None else [endpoint]:
            for connection in self._idle.pop(url, []):
                await connection.aclose()

    async def close(self) -> None:
        """Ends the requests in progress and the background tasks, and closes the connections."""
        self._closed = True
        while tasks := [task for task in self._tasks if not task.done()]:
            for task in tasks:
                _cancel_until_done(task)
            await asyncio.wait(tasks)
        await self.discard()

    async def _send(
        self, request: httpx.Request, tls: ssl.SSLContext, stream: bool
    ) -> httpx.Response:
        if self._override is not None:
            return await _exchange(self._override, request, stream)
        if stream:
            limits = httpx.Limits(max_keepalive_connections=0)
            connection = httpx.AsyncHTTPTransport(verify=tls, limits=limits)
            return await _exchange(connection, request, stream)
        if self._finalizer is None:
            self._finalizer = self._discard_at_shutdown()
            await anext(self._finalizer)
        if tls is not self._tls:
            self._tls = tls
            await self.discard()
        endpoint = origin(request.url)
        idle = self._idle[endpoint]
        connection = idle.pop() if idle else httpx.AsyncHTTPTransport(verify=tls)
        # After a failure, httpx has closed the connection.
        response = await _exchange(connection, request, stream=False)
        # A connection is as suspect as those that were discarded while it was in use.
        discarded = self._closed or self._idle.get(endpoint) is not idle
        if discarded or len(idle) >= _MAX_IDLE_PER_ENDPOINT:
            await connection.aclose()
        else:
            idle.append(connection)
        return response

    def _close_response(self, abandoned: asyncio.Task[httpx.Response]) -> None:
        if not abandoned.cancelled() and abandoned.exception() is None:
            self.spawn(abandoned.result().aclose())

    async def _discard_at_shutdown(self) -> AsyncGenerator[None, None]:
        """Is closed by `asyncio.run`, which has no other hook for the end of a loop."""
        try:
            yield
        finally:
            await self.discard()


def _cancel_until_done(task: asyncio.Task[Any]) -> None:
    if task.cancel():
        task.get_loop().call_later(0.1, _cancel_until_done, task)


async def _exchange(
    connection: httpx.AsyncBaseTransport, request: httpx.Request, stream: bool
) -> httpx.Response:
    response = await connection.handle_async_request(request)
    response.request = request
    if not (stream and response.is_success):
        try:
            await response.aread()
        finally:
            await response.aclose()
    return response


def origin(url: httpx.URL) -> httpx.URL:
    return httpx.URL(scheme=url.scheme, host=url.host, port=url.port)
