"""Sends requests to a cluster: endpoint selection, redirects, retries and outcomes."""

import asyncio
import json
import random
import re
import ssl
import time
from collections.abc import Coroutine, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any
from urllib.parse import quote

import httpx

from ._credentials import Reloading
from ._pool import Pool, origin
from .errors import (
    CallCanceledError,
    ConcernNotMetError,
    NotLeaderError,
    Outcome,
    OverloadedError,
    PreconditionFailedError,
    QuorateError,
    RequestTimeoutError,
    TooLargeError,
    UnauthenticatedError,
    UnavailableError,
)

Json = dict[str, Any]

_CONNECT_TIMEOUT = 2.0
_MIN_ATTEMPT = 0.5
_COORDINATION = ("/v1/leases", "/v1/lock")
_LOOPBACK = ("localhost", "127.0.0.1", "::1")

# How often in a row each endpoint must reject the credentials, or be rejected, before a call fails.
# The retries cover a rotation during the call, and a node that has not applied a new token yet.
_MAX_REFUSALS = 3
_CERTIFICATE_ERROR = re.compile(r"\[SSL: \w*(CERTIFICATE|UNKNOWN_CA)")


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
    outcome: Outcome = Outcome.NOT_APPLIED
    """The outcome of the attempts so far, including those of earlier calls with the same key."""
    slow: bool = False
    """Whether a healthy node may need all of the time, so that one attempt may use it."""
    stream: bool = False
    wait: float = 0
    """How long the server waits on purpose, in seconds. This is added to the timeouts."""
    endpoint: httpx.URL | None = None
    """The endpoint of the latest attempt."""

    def record(self, outcome: Outcome) -> None:
        """Adds the outcome of an attempt. An earlier attempt may be applied although it failed."""
        if self.kind is not Kind.READ:
            self.outcome = max(self.outcome, outcome, key=_CERTAINTY.index)

    def describe(self, error: QuorateError) -> QuorateError:
        """Adds the outcome and the idempotency key to an error, and returns it."""
        error.outcome = self.outcome
        error.idempotency_key = self.idempotency_key
        return error


class Transport:
    """The connections to one cluster. Each event loop that uses it gets its own."""

    def __init__(
        self,
        endpoints: Sequence[str],
        token: Reloading[str] | None,
        tls: Reloading[ssl.SSLContext] | None,
        http_transport: httpx.AsyncBaseTransport | None,
        client_name: str,
    ) -> None:
        self._endpoints = [_endpoint(text, tls is not None, bool(token)) for text in endpoints]
        if not self._endpoints:
            raise ValueError("at least one endpoint is required")
        self._token = token
        self._user_agent = quote(client_name)
        # Reads stay on a replica although writes are redirected to the primary.
        self._preferred = dict.fromkeys(Kind, self._endpoints[0])
        if tls is None and any(endpoint.scheme == "https" for endpoint in self._endpoints):
            tls = Reloading(ssl.create_default_context)
        # Without an HTTPS endpoint, use an empty trust store, which costs nothing to load.
        self._tls = tls or Reloading(lambda: ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
        self._http_transport = http_transport
        self._pools: dict[asyncio.AbstractEventLoop, Pool] = {}
        self.closed = False

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Runs background work until it ends, or the transport or the event loop is closed."""
        return self._pool().spawn(work)

    async def close(self) -> None:
        self.closed = True
        for loop, pool in self._pools.copy().items():
            if loop is asyncio.get_running_loop():
                await pool.close()
            elif loop.is_running():
                asyncio.run_coroutine_threadsafe(pool.close(), loop)
        if self._http_transport is not None:
            await self._http_transport.aclose()

    async def send(self, request: Request) -> httpx.Response:
        """Returns the first successful response, retrying until the request's timeout.

        Once the request has been encoded, every failure is a `QuorateError` with the outcome of all
        attempts. If a write is canceled, that error is the cause of the `CancelledError`.
        """
        content = None
        if request.body is not None:
            content = json.dumps(without_none(request.body), allow_nan=False).encode()
        try:
            if request.kind is not Kind.WRITE or request.path.startswith(_COORDINATION):
                return await self._retry(request, content)
            with self._pool().writing():
                return await self._retry(request, content)
        except QuorateError as error:
            request.describe(error)
            raise
        except asyncio.CancelledError as cancellation:
            if request.kind is Kind.READ:
                raise
            request.record(Outcome.UNKNOWN)
            reason = "the client is closed" if self.closed else "the call was canceled"
            raise cancellation from request.describe(CallCanceledError(reason))
        except Exception as e:
            request.record(Outcome.UNKNOWN)
            raise request.describe(QuorateError(f"the request failed unexpectedly: {e!r}")) from e

    async def earlier_writes(self) -> None:
        """Waits until the data writes in progress on this event loop have completed or failed."""
        await self._pool().earlier_writes()

    async def avoid(self, url: httpx.URL, kind: Kind) -> None:
        """Makes later requests start at another node than the one that served the URL."""
        self._skip(origin(url), kind)
        # If the endpoint is a load balancer, only a new connection can reach another node.
        await self._pool().discard(origin(url))

    def _pool(self) -> Pool:
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            for ended in [other for other in self._pools.copy() if other.is_closed()]:
                self._pools.pop(ended, None)
            self._pools[loop] = Pool(self._http_transport)
        return self._pools[loop]

    async def _retry(self, request: Request, content: bytes | None) -> httpx.Response:
        deadline = time.monotonic() + request.timeout + request.wait
        endpoint = self._preferred[request.kind]
        attempts = refusals = 0
        earlier = ""
        while not self.closed:
            attempts += 1
            request.endpoint = endpoint
            limit = deadline - time.monotonic()
            if not request.slow:
                # Leave time to try another node if this one is frozen.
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
            _record(request, error, response)
            target = self._redirect(endpoint, response, error)
            refusals = refusals + 1 if isinstance(error, UnauthenticatedError) else 0
            retry = isinstance(error, UnavailableError | ConcernNotMetError)
            retry |= 0 < refusals < _MAX_REFUSALS * len(self._endpoints)
            if retry and request.kind is not Kind.LOCAL_WRITE:
                if isinstance(error, OverloadedError):
                    # New connections would add to the load.
                    self._skip(endpoint, request.kind)
                else:
                    await self.avoid(endpoint, request.kind)
                endpoint = target or self._after(endpoint)
            reason, timed_out = error.message, isinstance(error, RequestTimeoutError)
            if timed_out and reason not in earlier:
                error.message += earlier
            # A timeout that a node reports has a reason, such as an index that is being built.
            if not timed_out or response is not None:
                earlier = f" (an earlier attempt failed with: {reason})"
            delay = self._delay(attempts, response, error)
            # An attempt without a realistic chance would replace the error with a timeout.
            expired = time.monotonic() + delay + min(0.1, request.timeout / 4) >= deadline
            if not retry or (expired and not self.closed):
                raise error
            await asyncio.sleep(delay)
        raise CallCanceledError("the client is closed")

    def _skip(self, endpoint: httpx.URL, kind: Kind) -> None:
        if self._preferred[kind] == endpoint:
            self._preferred[kind] = self._after(endpoint)

    def _after(self, endpoint: httpx.URL) -> httpx.URL:
        index = self._endpoints.index(endpoint) if endpoint in self._endpoints else -1
        return self._endpoints[(index + 1) % len(self._endpoints)]

    def _delay(self, attempts: int, response: httpx.Response | None, error: QuorateError) -> float:
        """Returns the backoff, which starts once every endpoint has been tried."""
        rounds = (attempts - 1) // (len(self._endpoints) + 1)
        overloaded = response is not None and "Retry-After" in response.headers
        if rounds == 0 and not overloaded:
            return 0
        most = 1 if isinstance(error, OverloadedError) else 0.25
        return random.uniform(0.5, 1) * min(most, 0.02 * 2.0 ** min(rounds + 2 * overloaded, 8))

    def _redirect(
        self, endpoint: httpx.URL, response: httpx.Response | None, error: QuorateError
    ) -> httpx.URL | None:
        """Returns the target of a redirect if it is safe to follow.

        A token is only sent to configured endpoints, and TLS is never dropped.
        """
        if response is None or response.status_code != 307:
            return None
        try:
            target = origin(endpoint.join(response.headers["Location"]))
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
        headers["User-Agent"] = self._user_agent
        if request.idempotency_key is not None:
            headers["Idempotency-Key"] = request.idempotency_key
        if self._token is not None:
            headers["Authorization"] = f"Bearer {self._token.current()}"
        message = httpx.Request(
            request.method,
            f"{endpoint}{request.path}",
            params=query,
            headers=headers,
            content=content,
            extensions={"timeout": {"connect": _CONNECT_TIMEOUT}},
        )
        try:
            return await self._pool().send(message, self._tls.current(), limit, request.stream)
        except TimeoutError as e:
            text = f"{endpoint} did not respond within {limit:.3g} s"
            raise RequestTimeoutError(text, Outcome.UNKNOWN) from e
        except Exception as e:  # httpx lets some exceptions of ssl and anyio through.
            raise _connection_error(endpoint, e) from e


def _connection_error(endpoint: httpx.URL, cause: Exception) -> QuorateError:
    unsent = httpx.ConnectError | httpx.ConnectTimeout | ssl.SSLCertVerificationError
    outcome = Outcome.NOT_APPLIED if isinstance(cause, unsent) else Outcome.UNKNOWN
    # If httpx translates a TLS error, it keeps only the text.
    if _CERTIFICATE_ERROR.search(str(cause)):
        text = f"the TLS handshake with {endpoint} failed: {cause}; check ca_cert, cert and key"
        return UnauthenticatedError(text, outcome)
    if outcome is Outcome.NOT_APPLIED:
        return UnavailableError(f"cannot connect to {endpoint}: {str(cause) or 'timed out'}")
    # This is how h11 reports a response that begins with binary data, as one in HTTP/2 does.
    if "illegal request line" in str(cause):
        text = f"{endpoint} is not an HTTP port; use the node's HTTP port, by default 7402"
        return UnavailableError(text, outcome)
    return UnavailableError(f"the connection to {endpoint} failed: {cause!r}", outcome)


def _record(request: Request, error: QuorateError, response: httpx.Response | None) -> None:
    """Updates the outcome of a write after a failed attempt.

    An error describes one attempt, unless the cluster has recorded it as the result of the write.
    """
    replayed = response is not None and "Idempotency-Replayed" in response.headers
    if replayed or isinstance(error, PreconditionFailedError):
        request.outcome = Outcome.NOT_APPLIED
    elif response is not None and _may_follow_another_attempt(response):
        request.record(Outcome.UNKNOWN)
    request.record(error.outcome)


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
        text = f"{origin(response.url)} returned status {status} without a Quorate error"
        if status in (413, 414, 431):
            return TooLargeError(f"{text}; the request exceeds a size limit of a proxy")
        if status == 307:
            return NotLeaderError(text, Outcome.UNKNOWN)
        retry = status >= 500 or status == 429
        return (UnavailableError if retry else QuorateError)(text, Outcome.UNKNOWN)


def _endpoint(text: str, tls: bool, has_token: bool) -> httpx.URL:
    try:
        url = httpx.URL(text if "://" in text else f"{'https' if tls else 'http'}://{text}")
    except httpx.InvalidURL as e:
        raise ValueError(f"invalid endpoint: {e}") from None
    if url.scheme not in ("http", "https") or not url.host or url.raw_path != b"/" or url.userinfo:
        raise ValueError("an endpoint must have the form http(s)://HOST:PORT")
    if url.scheme == "http" and (tls or (has_token and url.host not in _LOOPBACK)):
        raise ValueError(f"endpoint {text} must use https, because TLS or a token is configured")
    return origin(url)


def without_none(fields: Mapping[str, Any]) -> Json:
    return {name: value for name, value in fields.items() if value is not None}
