"""Applies the options of a client to the requests that it sends."""

import inspect
import uuid
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import ClassVar, TypeVar

from ._json import options
from ._transport import Json, Kind, Request, Transport
from ._values import seconds, string, wrong_type
from .errors import Outcome, QuorateError

T = TypeVar("T")

# Half of the time for which the cluster keeps an idempotency key, so no retry can outlive its key.
_MAX_TIMEOUT = 1800


@dataclass(frozen=True)
class Calls:
    """A transport, together with the options of one view of a client."""

    transport: Transport
    timeout: float
    consistency: str | None = None
    concern: str | None = None
    token: str | None = None
    idempotency_key: str | None = None

    blocking: ClassVar[bool] = False
    """Whether the caller is a thread of the blocking client instead of a task."""

    def __post_init__(self) -> None:
        seconds("timeout", self.timeout, 0.001, _MAX_TIMEOUT)
        # This token is sent in the URL, which proxies log.
        if self.token is not None and string("token", self.token).startswith("qt_"):
            raise ValueError("token must be a consistency token; pass an access token to Client")
        if self.idempotency_key is not None:
            key = string("idempotency_key", self.idempotency_key)
            if not (key and key.isascii() and key.isprintable() and key == key.strip()):
                raise ValueError("idempotency_key must be printable ASCII without outer spaces")

    @property
    def read_options(self) -> Json:
        return {"consistency": self.consistency, "token": self.token}

    async def on_loop(self, start: Callable[[], Awaitable[T]]) -> T:
        """Runs work that needs the event loop."""
        return await start()

    def check_callback(self, name: str, callback: object) -> None:
        if callback is not None and not callable(callback):
            raise wrong_type(name, "a function", callback)
        if self.blocking and inspect.iscoroutinefunction(callback):
            raise TypeError(f"{name} must not be a coroutine function; use AsyncClient for that")

    async def send(self, request: Request) -> Json:
        response = await self.transport.send(request)
        try:
            return dict(response.json())
        except (ValueError, TypeError) as e:
            raise _malformed(request, e) from e

    async def read(
        self, path: str, query: Json | None = None, body: Json | None = None, slow: bool = False
    ) -> Json:
        """Sends a read, as a POST if it has a body."""
        method = "GET" if body is None else "POST"
        query = options(self.read_options | (query or {}))
        body = body and options(body)
        return await self.send(
            Request(Kind.READ, method, path, self.timeout, query, body, slow=slow)
        )

    async def write(
        self,
        parse: Callable[[Json], T],
        method: str,
        path: str,
        query: Json | None = None,
        body: Json | None = None,
        slow: bool = False,
        new_key: str | None = None,
    ) -> T:
        """Sends a write with an idempotency key, so that it is applied at most once.

        If `parse` cannot convert the response, the error reports the outcome as unknown.
        """
        request = Request(
            Kind.WRITE,
            method,
            path,
            self.timeout,
            options({"concern": self.concern} | (query or {})),
            body and options(body),
            idempotency_key=self.idempotency_key or new_key or str(uuid.uuid4()),
            outcome=Outcome.NOT_APPLIED if self.idempotency_key is None else Outcome.UNKNOWN,
            slow=slow,
        )
        result = await self.send(request)
        try:
            return parse(result)
        except Exception as e:
            raise _malformed(request, e) from e

    async def delete_in_chunks(self, chunk: Callable[["Calls"], Awaitable[Json]]) -> int:
        """Repeats a delete while it reports more work, and returns the total that it deleted."""
        # Each chunk needs its own key. Repeating the whole delete is harmless.
        calls = replace(self, idempotency_key=None)
        deleted = 0
        while True:
            try:
                result = await chunk(calls)
            except BaseException as failure:
                error = QuorateError.find(failure)
                if error and (deleted > 0 or error.outcome is Outcome.APPLIED):
                    error.message += f" (the delete is incomplete; {deleted} or more were deleted)"
                    error.outcome = Outcome.UNKNOWN
                raise
            deleted += int(result["deleted"])
            if not result.get("more"):
                return deleted


@contextmanager
def later_step(after_write: bool = True) -> Iterator[None]:
    """Reports a failure as unknown if an earlier step of the same call has written something."""
    try:
        yield
    except BaseException as failure:
        error = QuorateError.find(failure)
        if after_write and error and error.outcome is Outcome.NOT_APPLIED:
            error.message += " (the call is incomplete)"
            error.outcome = Outcome.UNKNOWN
        raise


def deletion(result: Json) -> Json:
    """Checks the response to one chunk of a delete."""
    return result | {"deleted": int(result["deleted"])}


def _malformed(request: Request, cause: Exception) -> QuorateError:
    request.record(Outcome.UNKNOWN)
    return request.describe(QuorateError(f"the response to {request.path} is malformed: {cause!r}"))
