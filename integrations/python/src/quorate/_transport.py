"""Sends requests to a cluster: endpoint selection, redirects, retries and outcomes."""

import asyncio
import json
import random
import ssl
import time
from collections.abc import Callable, Coroutine, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any

import httpx

from .errors import (
    ConcernNotMetError,
    NotLeaderError,
    Outcome,
    PreconditionFailedError,
    QuorateError,
    RequestTimeoutError,
    TooLargeError,
    UnavailableError,
)

Json = dict[str, Any]

_CONNECT_TIMEOUT = 2.0
_MIN_ATTEMPT = 0.5
_LOOPBACK = ("localhost", "127.0.0.1", "::1")


class Kind(Enum):
    """How a request may be retried."""

    READ = auto()
    WRITE = auto()
    """A write that has an idempotency key or is idempotent, and that any node may receive."""
    LOCAL_WRITE = auto()
    """An idempotent write that changes the node that receives it. It never fails over."""


@dataclass
class Request:
    """One call of the HTTP API. Parameters whose value is None are omitted."""

    kind: Kind
    method: str
    path: str
    timeout: float
    query: Mapping[str, Any] = field(default_factory=dict)
    body: Json | None = None
    idempotency_key: str | None = None
    sent_before: bool = False
    """Whether an earlier call may have sent the same write."""
    slow: bool = False
    """Whether a healthy node may need all of the time, so that one attempt may use it."""
    stream: bool = False
    wait: float = 0
    """How long the server waits on purpose, in seconds. This is added to the timeouts."""


class Transport:
    """The connections to one cluster. It belongs to one event loop."""

    def __init__(
        self,
        endpoints: Sequence[str],
        token: Callable[[], str] | None,
        tls: ssl.SSLContext | None,
        http_transport: httpx.AsyncBaseTransport | None,
    ) -> None:
        self._endpoints = [_endpoint(text, tls is not None, bool(token)) for text in endpoints]
        if not self._endpoints:
            raise ValueError("at least one endpoint is required")
        self._token = token
        self._tasks: set[asyncio.Task[None]] = set()
        # Reads stay on a replica although writes are redirected to the primary.
        self._preferred = dict.fromkeys(Kind, self._endpoints[0])
        if tls is None and any(endpoint.scheme == "https" for endpoint in self._endpoints):
            tls = ssl.create_default_context()
        self._http = httpx.AsyncClient(
            # Without an HTTPS endpoint, use an empty trust store, which costs nothing to load.
            verify=tls or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT),
            transport=http_transport,
            # Watches and lock waiters must not use up the connections that keep-alives need.
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=32),
            timeout=httpx.Timeout(None, connect=_CONNECT_TIMEOUT),
            trust_env=False,
        )

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Runs background work until it ends or the transport is closed."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def close(self) -> None:
        while tasks := [task for task in self._tasks if not task.done()]:
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
        await self._http.aclose()

    async def send(self, request: Request) -> httpx.Response:
        """Returns the first successful response, retrying until the request's timeout."""
        content = None
        if request.body is not None:
            content = json.dumps(without_none(request.body), allow_nan=False).encode()
        deadline = time.monotonic() + request.timeout + request.wait
        outcome = Outcome.UNKNOWN if request.sent_before else Outcome.NOT_APPLIED
        endpoint = self._preferred[request.kind]
        attempts = 0
        while True:
            attempts += 1
            limit = deadline - time.monotonic()
            if not request.slow and len(self._endpoints) > 1:
                # Leave time to try other endpoints if this one is frozen.
                limit = min(limit, max(_MIN_ATTEMPT, request.timeout / 3) + request.wait)
            response = None
            try:
                response = await self._attempt(request, endpoint, content, limit)
                if response.is_success:
                    self._preferred[request.kind] = endpoint
                    return response
                error = _error(response)
            except QuorateError as failure:
                error = failure
            if request.kind is not Kind.READ:
                outcome = _combine(outcome, error, response)
            target = self._redirect(endpoint, response, error)
            retry = isinstance(error, UnavailableError | ConcernNotMetError)
            if retry and request.kind is not Kind.LOCAL_WRITE:
                self.avoid(endpoint, request.kind)
                endpoint = target or self._after(endpoint)
            delay = self._delay(attempts, response)
            # An attempt without a realistic chance would replace the error with a timeout.
            if not retry or time.monotonic() + delay + min(0.1, request.timeout / 4) >= deadline:
                error.outcome = outcome
                error.idempotency_key = request.idempotency_key
                raise error
            await asyncio.sleep(delay)

    def avoid(self, url: httpx.URL, kind: Kind) -> None:
        """Makes later requests start at another endpoint than the one that served the URL."""
        if self._preferred[kind] == _origin(url):
            self._preferred[kind] = self._after(_origin(url))

    def _after(self, endpoint: httpx.URL) -> httpx.URL:
        index = self._endpoints.index(endpoint) if endpoint in self._endpoints else -1
        return self._endpoints[(index + 1) % len(self._endpoints)]

    def _delay(self, attempts: int, response: httpx.Response | None) -> float:
        """Returns the backoff, which starts once every endpoint has been tried."""
        rounds = (attempts - 1) // (len(self._endpoints) + 1)
        overloaded = response is not None and "Retry-After" in response.headers
        if rounds == 0 and not overloaded:
            return 0
        return random.uniform(0.5, 1) * min(0.25, 0.02 * 2.0 ** min(rounds + 2 * overloaded, 8))

    def _redirect(
        self, endpoint: httpx.URL, response: httpx.Response | None, error: QuorateError
    ) -> httpx.URL | None:
        """Returns the target of a redirect if it is safe to follow.

        A token is only sent to configured endpoints, and TLS is never dropped.
        """
        if response is None or response.status_code != 307:
            return None
        try:
            target = _origin(endpoint.join(response.headers["Location"]))
        except (KeyError, httpx.InvalidURL):
            return None
        if target in self._endpoints or (self._token is None and target.scheme == endpoint.scheme):
            return target
        error.message += f" (the redirect was not followed; add {target} to the endpoints)"
        return None

    async def _attempt(
        self, request: Request, endpoint: httpx.URL, content: bytes | None, limit: float
    ) -> httpx.Response:
        query = without_none(request.query)
        if request.path.startswith("/v1/"):
            # Let the server time out first, because its error is more specific.
            query["timeout_ms"] = max(1, int(900 * min(request.timeout, limit - request.wait)))
        headers = {"Content-Type": "application/json"} if content is not None else {}
        if request.idempotency_key is not None:
            headers["Idempotency-Key"] = request.idempotency_key
        if self._token is not None:
            headers["Authorization"] = f"Bearer {self._token()}"
        message = self._http.build_request(
            request.method,
            f"{endpoint}{request.path}",
            params=query,
            headers=headers,
            content=content,
        )
        try:
            async with asyncio.timeout(limit):
                response = await self._http.send(message, stream=request.stream)
                if not response.is_success:
                    await response.aread()
                return response
        except (httpx.ConnectError, httpx.ConnectTimeout) as e:
            raise UnavailableError(f"cannot connect to {endpoint}: {str(e) or 'timed out'}") from e
        except TimeoutError as e:
            text = f"{endpoint} did not respond within {limit:.3g} s"
            raise RequestTimeoutError(text, Outcome.UNKNOWN) from e
        except httpx.RequestError as e:
            text = f"the connection to {endpoint} failed: {e!r}"
            raise UnavailableError(text, Outcome.UNKNOWN) from e


def _combine(earlier: Outcome, error: QuorateError, response: httpx.Response | None) -> Outcome:
    """Returns the outcome of a write after another failed attempt.

    An error describes one attempt, so an earlier attempt may still be applied. The exception is a
    rejection that the cluster has recorded as the result of the write.
    """
    replayed = response is not None and "Idempotency-Replayed" in response.headers
    if replayed or isinstance(error, PreconditionFailedError):
        return error.outcome
    if response is not None and _may_follow_another_attempt(response):
        earlier = max(earlier, Outcome.UNKNOWN, key=_CERTAINTY.index)
    return max(earlier, error.outcome, key=_CERTAINTY.index)


def _may_follow_another_attempt(response: httpx.Response) -> bool:
    """Returns whether a proxy may have sent the write to a node that would not have rejected it.

    By default, nginx repeats a PUT or DELETE on the next node if the first one fails to respond.
    A node sends neither a Server nor a Via header.
    """
    return (
        ("Server" in response.headers or "Via" in response.headers)
        and response.request.method in ("PUT", "DELETE")
        and (response.status_code in (307, 429) or response.is_server_error)
    )


_CERTAINTY = [Outcome.NOT_APPLIED, Outcome.UNKNOWN, Outcome.APPLIED]


def _error(response: httpx.Response) -> QuorateError:
    try:
        return QuorateError._from_json(response.json())
    except (ValueError, KeyError, TypeError):
        # The response comes from a proxy or another service, which may have forwarded the request.
        status = response.status_code
        text = f"{_origin(response.url)} returned status {status} without a Quorate error"
        if status in (413, 414, 431):
            return TooLargeError(f"{text}; the request exceeds a size limit of a proxy")
        if status == 307:
            return NotLeaderError(text, Outcome.UNKNOWN)
        retry = status >= 500 or status == 429
        return (UnavailableError if retry else QuorateError)(text, Outcome.UNKNOWN)


def _origin(url: httpx.URL) -> httpx.URL:
    return httpx.URL(scheme=url.scheme, host=url.host, port=url.port)


def _endpoint(text: str, tls: bool, has_token: bool) -> httpx.URL:
    try:
        url = httpx.URL(text if "://" in text else f"{'https' if tls else 'http'}://{text}")
    except httpx.InvalidURL as e:
        raise ValueError(f"invalid endpoint: {e}") from None
    if url.scheme not in ("http", "https") or not url.host or url.raw_path != b"/" or url.userinfo:
        raise ValueError("an endpoint must have the form http(s)://HOST:PORT")
    if url.scheme == "http" and (tls or (has_token and url.host not in _LOOPBACK)):
        raise ValueError(f"endpoint {text} must use https, because TLS or a token is configured")
    return _origin(url)


def without_none(fields: Mapping[str, Any]) -> Json:
    return {name: value for name, value in fields.items() if value is not None}
