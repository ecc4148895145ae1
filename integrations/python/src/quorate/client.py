"""The blocking client, which runs the asyncio client with an event loop on a background thread.

That loop also renews leases, so it must never run the user's code. A method that takes iterables,
mappings or callbacks therefore runs on the caller's thread, and passes only its finished requests
to the loop. The methods of watches, leases and locks run on the loop, and take only single values.
"""

import asyncio
import copy
import functools
import os
import ssl
import sys
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator, Sequence
from concurrent.futures import CancelledError, Future
from dataclasses import dataclass, field
from typing import Any, Concatenate, Generic, ParamSpec, Self, TypeVar, cast

import httpx

from ._calls import Calls
from ._credentials import FilePath
from ._transport import Json, Request
from .async_client import AsyncClient
from .errors import CallCanceledError, Outcome, QuorateError
from .leases import AsyncLease, LossCallback
from .locks import AsyncElection, AsyncLock
from .models import WatchEvent
from .transactions import Compare
from .watch import AsyncWatch

A = TypeVar("A", covariant=True)
P = ParamSpec("P")
T = TypeVar("T")
W = TypeVar("W", bound="_Blocking[Any]")

# How long an interrupted caller waits for its canceled call to report an outcome, in seconds.
_CANCEL_WAIT = 1.0


class _EventLoopThread:
    """Runs coroutines for other threads."""

    def __init__(self) -> None:
        self._pid = os.getpid()
        self._lock = threading.Lock()
        self.closed = False
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="quorate", daemon=True)
        self._thread.start()

    @property
    def is_current(self) -> bool:
        return threading.current_thread() is self._thread

    def _check_thread(self) -> None:
        if self.is_current:
            raise RuntimeError("a blocking call on the client's own thread would never return")

    def run(self, start: Callable[[], Awaitable[T]]) -> T:
        """Runs a call and waits for it. If the caller is interrupted, the call is canceled."""
        if os.getpid() != self._pid:
            raise RuntimeError("a client cannot be used after fork; create one in each process")
        self._check_thread()
        tasks: list[asyncio.Task[Any] | None] = []
        # This exists before the call is submitted, because an interrupt can arrive in between.
        future = Future[T]()

        async def call() -> None:
            tasks.append(asyncio.current_task())
            try:
                future.set_result(await start())
            except asyncio.CancelledError as cancellation:
                # A canceled future would drop the cause, which has the outcome of a write.
                if cause := QuorateError.find(cancellation):
                    future.set_exception(cause)
                else:
                    future.cancel()
            except BaseException as failure:
                future.set_exception(failure)

        async def cancel() -> None:
            if not tasks:
                future.cancel()
            for task in filter(None, tasks):
                task.cancel()

        try:
            with self._lock:
                if self.closed:
                    raise CancelledError
                asyncio.run_coroutine_threadsafe(call(), self._loop)
            future.exception()
        except CancelledError:
            raise CallCanceledError("the client is closed") from None
        except BaseException as interruption:
            with self._lock:
                if not self.closed:
                    asyncio.run_coroutine_threadsafe(cancel(), self._loop)
            raise interruption from _interrupted_write(future)
        return future.result()

    def run_here(self, start: Callable[[], Awaitable[T]]) -> T:
        """Runs a call that awaits only the methods of `_BlockingCalls` on the caller's thread."""
        self._check_thread()
        # If this thread runs an event loop, its end would silently finish a generator of results.
        hooks = sys.get_asyncgen_hooks()
        try:
            sys.set_asyncgen_hooks(None, None)
            call = start()
        finally:
            sys.set_asyncgen_hooks(*hooks)
        try:
            next(call.__await__())
        except StopIteration as end:
            return cast(T, end.value)
        raise RuntimeError("the blocking client cannot await; use AsyncClient")

    def close(self, client: AsyncClient) -> None:
        async def finish() -> None:
            await client.close()
            while calls := asyncio.all_tasks() - {asyncio.current_task()}:
                for call in calls:
                    call.cancel()
                await asyncio.wait(calls)
            await self._loop.shutdown_asyncgens()

        self._check_thread()
        with self._lock:
            if self.closed or os.getpid() != self._pid:
                return
            self.closed = True
        asyncio.run_coroutine_threadsafe(finish(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()


@dataclass(frozen=True)
class _BlockingCalls(Calls):
    """Blocks instead of suspending, so that a coroutine can run without an event loop."""

    loop: _EventLoopThread = field(kw_only=True)
    blocking = True

    async def on_loop(self, start: Callable[[], Awaitable[T]]) -> T:
        return await start() if self.loop.is_current else self.loop.run(start)

    async def send(self, request: Request) -> Json:
        try:
            return await self.on_loop(lambda: Calls.send(self, request))
        except CallCanceledError as error:
            request.describe(error)
            raise


def _interrupted_write(call: Future[Any]) -> BaseException | None:
    """Returns the error of a call that is being canceled, or None if it was not writing."""
    try:
        error = call.exception(_CANCEL_WAIT)
    except CancelledError:
        return None
    except TimeoutError:
        error = None
    return error or CallCanceledError("the call was interrupted", Outcome.UNKNOWN)


class _Blocking(Generic[A]):
    def __init__(self, loop: _EventLoopThread, target: A) -> None:
        self._loop = loop
        self._async = target


def _blocking(
    method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]],
    on_loop: bool = False,
) -> Callable[Concatenate[_Blocking[Any], P], T]:
    """Returns a blocking method with the signature and documentation of an asynchronous one.

    It runs on the caller's thread, unless it needs the event loop for more than its requests.
    """
    run = _EventLoopThread.run if on_loop else _EventLoopThread.run_here

    @functools.wraps(method)
    def call(self: _Blocking[Any], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return run(self._loop, lambda: method(self._async, *args, **kwargs))

    return call


def _iterating(
    method: Callable[Concatenate[Any, P], AsyncIterator[T]],
    on_loop: bool = False,
) -> Callable[Concatenate[_Blocking[Any], P], Iterator[T]]:
    """Like `_blocking`, for a method that returns an asynchronous iterator."""
    run = _EventLoopThread.run if on_loop else _EventLoopThread.run_here

    @functools.wraps(method)
    def call(self: _Blocking[Any], /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        items = method(self._async, *args, **kwargs)
        while True:
            try:
                yield run(self._loop, items.__anext__)
            except StopAsyncIteration:
                return

    return call


def _returning(
    wrapper: type[W], method: Callable[Concatenate[Any, P], object]
) -> Callable[Concatenate[_Blocking[Any], P], W]:
    """Like `_blocking`, for a method whose result needs a blocking wrapper too."""

    @functools.wraps(method)
    def call(self: _Blocking[Any], /, *args: P.args, **kwargs: P.kwargs) -> W:
        options: dict[str, Any] = kwargs
        if options.get("on_lost") is not None:
            self._async._calls.check_callback("on_lost", options["on_lost"])
            options["on_lost"] = _on_own_thread(options["on_lost"])
        result = method(self._async, *args, **kwargs)
        if asyncio.iscoroutine(result):
            return wrapper(self._loop, self._loop.run(lambda: result))
        return wrapper(self._loop, result)

    return call


def _on_own_thread(callback: LossCallback) -> LossCallback:
    """Moves a callback off the event loop, so that it may block and use the client."""
    return lambda reason: threading.Thread(target=callback, args=[reason]).start()


class Watch(_Blocking[AsyncWatch]):
    """A blocking iterator over changes; see `AsyncWatch`. Another thread may close it."""

    poll = _blocking(AsyncWatch.poll, on_loop=True)

    @property
    def cursor(self) -> str | None:
        """The position up to which all events have been returned. Save it to resume later."""
        return self._async.cursor

    @property
    def connected(self) -> bool:
        """Whether the watch is receiving changes. Noticing a frozen node takes 5 seconds."""
        return self._async.connected

    def close(self) -> None:
        """Ends the watch and any iteration over it."""
        if not self._loop.closed:
            self._loop.run(self._async.close)

    def __enter__(self) -> Self:
        self._loop.run(self._async.__aenter__)
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> WatchEvent:
        try:
            event = self.poll()
        except CallCanceledError:
            if not self._loop.closed:
                raise
            event = None
        if event is None:
            raise StopIteration
        return event


class Lease(_Blocking[AsyncLease]):
    """A lease; see `AsyncLease`. Leaving a `with` block revokes it."""

    renew = _blocking(AsyncLease.renew, on_loop=True)
    revoke = _blocking(AsyncLease.revoke, on_loop=True)
    wait_lost = _blocking(AsyncLease.wait_lost, on_loop=True)

    @property
    def id(self) -> int:
        """The ID to pass to `put`."""
        return self._async.id

    @property
    def remaining(self) -> float:
        """The seconds for which the lease is certain not to expire, by the local clock."""
        return self._async.remaining

    @property
    def lost(self) -> bool:
        """Whether the lease may have ended although this object did not revoke it."""
        return self._async.lost

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.revoke()


class Lock(_Blocking[AsyncLock]):
    """A fair distributed lock; see `AsyncLock`. A `with` block acquires and releases it."""

    acquire = _blocking(AsyncLock.acquire, on_loop=True)
    release = _blocking(AsyncLock.release, on_loop=True)
    wait_lost = _blocking(AsyncLock.wait_lost, on_loop=True)
    holder = _blocking(AsyncLock.holder, on_loop=True)

    @property
    def held(self) -> bool:
        """Whether the lock has been acquired, and has been neither released nor lost."""
        return self._async.held

    @property
    def fencing_token(self) -> int:
        """A number that is greater than the token of every earlier holder."""
        return self._async.fencing_token

    @property
    def guard(self) -> Compare:
        """A transaction condition that holds only while this acquisition holds the lock."""
        return self._async.guard

    def __enter__(self) -> Self:
        self.acquire()
        return self

    def __exit__(self, kind: object, *details: object) -> None:
        self._loop.run(lambda: self._async.__aexit__(kind))


class Election(Lock):
    """A leader election; see `AsyncElection`. A `with` block campaigns and resigns."""

    campaign = _blocking(AsyncElection.campaign, on_loop=True)
    resign = _blocking(AsyncElection.resign, on_loop=True)
    leader = _blocking(AsyncElection.leader, on_loop=True)
    proclaim = _blocking(AsyncElection.proclaim, on_loop=True)
    observe = _iterating(AsyncElection.observe, on_loop=True)


def _view(
    method: Callable[Concatenate[Any, P], AsyncClient],
) -> Callable[Concatenate["Client", P], "Client"]:
    @functools.wraps(method)
    def call(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> "Client":
        view = copy.copy(self)
        view._async = method(self._async, *args, **kwargs)
        return view

    return call


class Client(_Blocking[AsyncClient]):
    """A blocking client with the arguments and methods of `AsyncClient`.

    It is thread-safe, and owns one background thread until it is closed. Iterators and `progress`
    callbacks run on the caller's thread, and each `on_lost` callback on a new one. All of them may
    use the client. A process that forks must create its clients afterward.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] = "http://127.0.0.1:7402",
        *,
        token: str | None = None,
        token_file: FilePath | None = None,
        ca_cert: FilePath | None = None,
        cert: FilePath | None = None,
        key: FilePath | None = None,
        ssl_context: ssl.SSLContext | None = None,
        timeout: float = 10,
        consistency: str | None = None,
        concern: str | None = None,
        client_name: str | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
    ) -> None:
        client = AsyncClient(
            endpoints,
            token=token,
            token_file=token_file,
            ca_cert=ca_cert,
            cert=cert,
            key=key,
            ssl_context=ssl_context,
            timeout=timeout,
            consistency=consistency,
            concern=concern,
            client_name=client_name,
            transport=transport,
        )
        loop = _EventLoopThread()
        client._calls = _BlockingCalls(**vars(client._calls), loop=loop)
        super().__init__(loop, client)

    with_options = _view(AsyncClient.with_options)

    get = _blocking(AsyncClient.get)
    get_many = _blocking(AsyncClient.get_many)
    put = _blocking(AsyncClient.put)
    delete = _blocking(AsyncClient.delete)
    delete_prefix = _blocking(AsyncClient.delete_prefix)
    scan = _iterating(AsyncClient.scan)
    count_keys = _blocking(AsyncClient.count_keys)
    transaction = _blocking(AsyncClient.transaction)
    watch = _returning(Watch, AsyncClient.watch)

    grant_lease = _returning(Lease, AsyncClient.grant_lease)
    get_lease = _blocking(AsyncClient.get_lease)
    revoke_lease = _blocking(AsyncClient.revoke_lease)
    lock = _returning(Lock, AsyncClient.lock)
    election = _returning(Election, AsyncClient.election)

    create_collection = _blocking(AsyncClient.create_collection)
    alter_collection = _blocking(AsyncClient.alter_collection)
    get_collection = _blocking(AsyncClient.get_collection)
    list_collections = _blocking(AsyncClient.list_collections)
    drop_collection = _blocking(AsyncClient.drop_collection)
    set_alias = _blocking(AsyncClient.set_alias)
    drop_alias = _blocking(AsyncClient.drop_alias)
    insert = _blocking(AsyncClient.insert)
    upsert = _blocking(AsyncClient.upsert)
    upsert_all = _blocking(AsyncClient.upsert_all)
    upsert_vectors = _blocking(AsyncClient.upsert_vectors)
    replace = _blocking(AsyncClient.replace)
    insert_text = _blocking(AsyncClient.insert_text)
    get_document = _blocking(AsyncClient.get_document)
    get_documents = _blocking(AsyncClient.get_documents)
    get_all = _blocking(AsyncClient.get_all)
    update_document = _blocking(AsyncClient.update_document)
    delete_documents = _blocking(AsyncClient.delete_documents)
    delete_all = _blocking(AsyncClient.delete_all)
    delete_where = _blocking(AsyncClient.delete_where)
    count = _blocking(AsyncClient.count)
    query = _iterating(AsyncClient.query)
    explain_count = _blocking(AsyncClient.explain_count)
    explain_query = _blocking(AsyncClient.explain_query)
    search = _blocking(AsyncClient.search)

    status = _blocking(AsyncClient.status)
    get_replication_status = _blocking(AsyncClient.get_replication_status)
    get_replication_stats = _blocking(AsyncClient.get_replication_stats)
    list_replicas = _blocking(AsyncClient.list_replicas)
    configure_replication = _blocking(AsyncClient.configure_replication)

    def close(self) -> None:
        """Closes this client and all of its views, and cancels the calls of other threads.

        Leases and locks are reported lost, and expire after their time to live.
        """
        self._loop.close(self._async)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
