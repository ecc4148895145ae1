"""Tests retries, outcomes, redirects and loss detection against scripted responses."""

import asyncio
import inspect
import json
import queue
import ssl
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx
import pytest

import quorate
from quorate import AsyncClient, Client, Outcome

A, B = "https://a:1", "https://b:1"
WRITTEN = httpx.Response(
    200, json={"revision": "7", "observed_revision": "7", "token": "t", "version": 1}
)
REFUSED = httpx.ConnectError("refused")
RESET = httpx.ReadError("reset")
UNTRUSTED = httpx.ConnectError("[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed")
FROZEN = None

Step = httpx.Response | Exception | None


def error(code: str, outcome: str = "NOT_APPLIED", status: int = 500, **headers: str) -> Step:
    body = {"error": code, "code": code, "outcome": outcome, "node": "n1"}
    return httpx.Response(status, json=body, headers=headers)


def events(*parts: tuple[str, str], rest: str = "") -> Step:
    def format(type: str, cursor: str) -> str:
        data = {"type": type, "revision": "1", "cursor": cursor, "key": "k"}
        return f"event: {type}\nid: {cursor}\ndata: {json.dumps(data)}\n\n"

    return httpx.Response(200, text="".join(format(*part) for part in parts) + rest)


class Script(httpx.MockTransport):
    """Answers each request with the next step, and repeats the last one."""

    def __init__(self, *steps: Step) -> None:
        super().__init__(self.answer)
        self.steps = steps
        self.requests: list[httpx.Request] = []

    async def answer(self, request: httpx.Request) -> httpx.Response:
        step = self.steps[min(len(self.requests), len(self.steps) - 1)]
        self.requests.append(request)
        if step is FROZEN:
            await asyncio.Event().wait()
        if isinstance(step, Exception):
            raise step
        assert step is not None
        return httpx.Response(step.status_code, headers=step.headers, content=step.content)

    @property
    def hosts(self) -> list[str]:
        return [request.url.host for request in self.requests]


@pytest.mark.parametrize(
    "failure",
    [
        REFUSED,
        RESET,
        FROZEN,
        UNTRUSTED,
        ssl.SSLError("bad record"),
        Exception("httpx does not translate every exception of its libraries"),
        error("TIMEOUT", "UNKNOWN"),
        error("UNAUTHENTICATED", status=401),
        httpx.Response(502),
    ],
)
def test_a_write_fails_over_with_the_same_key(failure: Step) -> None:
    script = Script(failure, WRITTEN)
    with Client([A, B], transport=script, timeout=2) as client:
        assert client.put("k", "v").revision == 7
        client.put("k", "v")
    first, retry, other = (request.headers["Idempotency-Key"] for request in script.requests)
    assert script.hosts == ["a", "b", "b"]
    assert first == retry != other


def test_a_timeout_keeps_the_reason_that_a_node_gave() -> None:
    with (
        Client([A, B], transport=Script(error("TIMEOUT"), FROZEN), timeout=0.5) as client,
        pytest.raises(quorate.RequestTimeoutError, match="TIMEOUT"),
    ):
        client.search("c", text="a")


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ([REFUSED], Outcome.NOT_APPLIED),
        ([REFUSED, error("DISK_FULL")], Outcome.NOT_APPLIED),
        ([RESET, REFUSED], Outcome.UNKNOWN),
        ([FROZEN], Outcome.UNKNOWN),
        ([RESET, error("EMBEDDER_FAILED")], Outcome.UNKNOWN),
        ([error("LEADERSHIP_LOST", "UNKNOWN"), error("PERMISSION_DENIED")], Outcome.UNKNOWN),
        ([httpx.Response(504), error("UNAVAILABLE")], Outcome.UNKNOWN),
        ([httpx.Response(200, text="<html>")], Outcome.UNKNOWN),
        ([httpx.Response(200, json={})], Outcome.UNKNOWN),
        ([httpx.Response(200, json={"revision": "?"})], Outcome.UNKNOWN),
        ([RuntimeError("a bug in a library")], Outcome.UNKNOWN),
        ([error("FROM_THE_FUTURE", "PERHAPS")], Outcome.UNKNOWN),
        ([RESET, error("PRECONDITION_FAILED")], Outcome.NOT_APPLIED),
        ([error("CONCERN_NOT_MET", "APPLIED"), REFUSED], Outcome.APPLIED),
    ],
)
def test_the_outcome_covers_all_attempts(steps: list[Step], outcome: Outcome) -> None:
    with Client([A, B], transport=Script(*steps), timeout=0.4) as client:
        with pytest.raises(quorate.QuorateError) as failure:
            client.put("k", "v")
    assert failure.value.outcome is outcome and failure.value.idempotency_key


def test_a_rejected_certificate_is_reported() -> None:
    with Client([A, B], transport=Script(UNTRUSTED)) as client:
        with pytest.raises(quorate.UnauthenticatedError, match="CERTIFICATE_VERIFY") as failure:
            client.put("k", "v")
    assert failure.value.outcome is Outcome.NOT_APPLIED
    with Client([A, B], transport=Script(UNTRUSTED, FROZEN), timeout=0.5) as client:
        with pytest.raises(quorate.RequestTimeoutError, match="CERTIFICATE_VERIFY"):
            client.put("k", "v")


def test_a_repeated_write_may_have_been_applied_before() -> None:
    with Client(A, transport=Script(error("DISK_FULL"))) as client:
        with pytest.raises(quorate.DiskFullError) as failure:
            client.with_options(idempotency_key="key").put("k", "v")
    assert (failure.value.outcome, failure.value.idempotency_key) == (Outcome.UNKNOWN, "key")


def test_a_partial_delete_is_not_reported_as_not_applied() -> None:
    script = Script(httpx.Response(200, json={"deleted": 1000, "more": True}), error("REFUSED"))
    with Client(A, transport=script) as client, pytest.raises(quorate.RefusedError) as failure:
        client.delete_prefix("p")
    assert failure.value.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(
    ("location", "token", "followed"),
    [
        ("https://c:1/v1/key", "secret", True),
        ("https://other:1/v1/key", None, True),
        ("https://other:1/v1/key", "secret", False),
        ("https://c:2/v1/key", "secret", False),
        ("https://c:1@other/v1/key", "secret", False),
        ("http://c:1/v1/key", None, False),
    ],
)
def test_redirects(
    location: str, token: str | None, followed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("QUORATE_TOKEN_FILE", raising=False)
    script = Script(error("NOT_LEADER", status=307, Location=location), WRITTEN)
    with Client([A, B, "https://c:1"], token=token, transport=script) as client:
        client.put("k", "v")
        client.status()
    assert script.hosts == ["a", httpx.URL(location).host if followed else "b", "a"]


@pytest.mark.parametrize("frozen", [False, True])
def test_error_names_the_redirect_that_was_not_followed(
    frozen: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("QUORATE_TOKEN_FILE", raising=False)
    redirect = error("NOT_LEADER", status=307, Location=f"{B}/v1/key")
    script = Script(redirect, FROZEN if frozen else redirect)
    expected = quorate.RequestTimeoutError if frozen else quorate.NotLeaderError
    with Client(A, token="token", transport=script, timeout=1) as client:
        with pytest.raises(expected, match=f"add {B} to the endpoints") as failure:
            client.put("k", "v")
    assert failure.value.outcome is (Outcome.UNKNOWN if frozen else Outcome.NOT_APPLIED)


def test_node_settings_are_never_sent_to_another_node() -> None:
    script = Script(REFUSED)
    with Client([A, B], transport=script, timeout=0.3) as client:
        with pytest.raises(quorate.UnavailableError):
            client.configure_replication({"role": "master"})
    assert set(script.hosts) == {"a"}


@pytest.mark.parametrize(
    "options",
    [
        {"endpoints": []},
        {"endpoints": "https://user:secret@a"},
        {"endpoints": "http://a", "token": "secret"},
        {"endpoints": A, "token": "secret\nsecret"},
        {"endpoints": A, "timeout": 7200},
    ],
)
def test_unsafe_options_are_rejected_without_quoting_secrets(options: dict[str, Any]) -> None:
    with pytest.raises(ValueError) as failure:
        Client(**options)
    assert "secret" not in str(failure.value)


def test_a_watch_resumes_after_the_last_complete_event() -> None:
    script = Script(
        events(("progress", "0"), ("put", "1"), rest='event: put\nid: 2\ndata: {"cursor": "2"}\n'),
        REFUSED,
        events(("put", "2"), ("progress", "3")),
        error("CURSOR_EXPIRED", status=410),
    )
    with Client([A, B], transport=script) as client, client.watch("k", snapshot=True) as watch:
        assert [next(watch).cursor, next(watch).cursor] == ["1", "2"]
        for _ in range(2):
            with pytest.raises(quorate.CursorExpiredError):
                next(watch)
        assert watch.cursor == "3"
    starts = [(r.url.params.get("snapshot"), r.url.params.get("cursor")) for r in script.requests]
    assert starts == [("true", None), (None, "1"), (None, "1"), (None, "3")]


def test_a_watch_fails_only_if_its_current_token_is_rejected() -> None:
    revoked = 'event: error\ndata: {"code": "UNAUTHENTICATED", "error": "revoked"}\n\n'
    script = Script(
        events(("put", "1"), rest=revoked),
        events(("put", "2"), rest=revoked),
        error("UNAUTHENTICATED", status=401),
    )
    with Client(A, transport=script) as client, client.watch("k") as watch:
        assert [next(watch).cursor, next(watch).cursor] == ["1", "2"]
        with pytest.raises(quorate.UnauthenticatedError):
            next(watch)


@pytest.mark.parametrize(
    "close", [lambda watch, _: watch.close(), lambda _, client: client.close()]
)
def test_closing_ends_an_iteration_in_another_thread(close: Callable[..., None]) -> None:
    script = Script(events(("put", "1")), FROZEN)
    with Client(A, transport=script) as client, client.watch("k") as watch:
        assert watch.poll(10) and watch.poll(0.01) is None
        with ThreadPoolExecutor() as threads:
            rest = threads.submit(list, watch)
            close(watch, client)
            assert rest.result(10) == []


@pytest.mark.parametrize("failure", [FROZEN, REFUSED, error("PERMISSION_DENIED")])
def test_a_lease_is_lost_when_it_cannot_be_renewed(failure: Step) -> None:
    granted = httpx.Response(201, json={"lease_id": "5", "ttl_ms": 1000, "remaining_ms": 1000})
    losses = queue.Queue[str]()
    with Client(A, transport=Script(granted, failure)) as client:
        lease = client.grant_lease(1, on_lost=losses.put)
        assert lease.remaining <= 0.9
        assert "not renewed in time" in losses.get(timeout=10)
        assert lease.lost and lease.remaining == 0
    assert losses.empty()


def test_closing_the_client_reports_its_leases_lost() -> None:
    granted = httpx.Response(201, json={"lease_id": "5", "ttl_ms": 60000, "remaining_ms": 60000})

    async def main() -> str | None:
        async with AsyncClient(A, transport=Script(granted)) as client:
            lease = await client.grant_lease(60)
        return await lease.wait_lost(10)

    assert asyncio.run(main()) == "the client was closed"


LEASE = httpx.Response(201, json={"lease_id": "5", "ttl_ms": 60000, "remaining_ms": 60000})
ACQUIRED = httpx.Response(200, json={"acquired": True, "fencing_token": "9"})


def test_a_granted_lease_is_not_reported_as_not_applied() -> None:
    script = Script(LEASE, error("PERMISSION_DENIED"))
    with Client(A, transport=script) as client, pytest.raises(quorate.QuorateError) as failure:
        client.with_options(idempotency_key="grant").grant_lease(60)
    assert failure.value.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(("grace_period", "limit"), [(None, 1.8), (1, 1.3)])
def test_a_lock_is_lost_one_grace_period_early(grace_period: float | None, limit: float) -> None:
    granted = httpx.Response(201, json={"lease_id": "5", "ttl_ms": 2000, "remaining_ms": 2000})
    with Client(A, transport=Script(granted, ACQUIRED, FROZEN)) as client:
        lock = client.lock("job", ttl=2, grace_period=grace_period)
        start = time.monotonic()
        assert lock.acquire()
        assert "not renewed in time" in str(lock.wait_lost(10))
        assert time.monotonic() - start < limit and not lock.held


def test_a_waiter_outlasts_a_full_disk() -> None:
    script = Script(LEASE, error("DISK_FULL"), ACQUIRED, FROZEN)
    with Client(A, transport=script) as client:
        assert client.lock("job").acquire()
    assert script.requests[1].content == script.requests[2].content
    with Client(A, transport=Script(error("DISK_FULL"))) as client:
        with pytest.raises(quorate.DiskFullError):
            client.lock("job").acquire()


@pytest.mark.parametrize(
    ("revocation", "outcome"),
    [(httpx.Response(200, json={}), Outcome.NOT_APPLIED), (REFUSED, Outcome.UNKNOWN)],
)
def test_a_failed_waiter_reports_whether_it_has_left_the_queue(
    revocation: Step, outcome: Outcome
) -> None:
    queued = httpx.Response(200, json={"acquired": False})
    script = Script(LEASE, queued, error("PERMISSION_DENIED"), revocation)
    with (
        Client(A, transport=script, timeout=0.5) as client,
        pytest.raises(quorate.PermissionDeniedError) as failure,
    ):
        client.lock("job").acquire()
    assert failure.value.outcome is outcome


def test_a_lock_asks_for_a_majority() -> None:
    script = Script(LEASE, ACQUIRED, FROZEN)
    with Client(A, transport=script) as client:
        assert client.lock("job").acquire()
    assert script.requests[0].url.params.get("concern") == "majority"


def test_arbitrary_names_are_never_in_the_path() -> None:
    name = "https://example.com/../a"
    script = Script(WRITTEN, WRITTEN, LEASE, ACQUIRED, FROZEN)
    with Client(A, transport=script) as client:
        client.replace("pages", quorate.Document(name, {}), if_revision=0)
        client.update_document("pages", name, set={"n": 1})
        assert client.lock(name).acquire()
        for collection in ("", ".", "..", "a/../pages"):
            with pytest.raises(ValueError, match="collection name"):
                client.drop_collection(collection)
    assert not any("example" in request.url.path for request in script.requests)
    replace, update, _, acquire = (request.url.params for request in script.requests[:4])
    assert replace["id"] == update["id"] == acquire["name"] == name


@pytest.mark.parametrize("name", ["Client", "Watch", "Lease", "Lock", "Election"])
def test_both_interfaces_have_the_same_documented_members(name: str) -> None:
    def members(kind: type) -> dict[str, object]:
        public = {key: value for key, value in inspect.getmembers(kind) if key[0] != "_"}
        assert all(value.__doc__ for value in public.values())
        return {
            key: inspect.signature(value).parameters if callable(value) else None
            for key, value in public.items()
        }

    assert members(getattr(quorate, name)) == members(getattr(quorate, f"Async{name}"))
    assert inspect.signature(Client) == inspect.signature(AsyncClient)


@pytest.mark.parametrize("status", [413, 414, 431])
def test_a_request_that_is_too_large_for_a_proxy_is_not_applied(status: int) -> None:
    script = Script(httpx.Response(status, text="<html>"))
    with Client(A, transport=script) as client, pytest.raises(quorate.TooLargeError) as raised:
        client.put("k", "v")
    assert raised.value.outcome is Outcome.NOT_APPLIED


@pytest.mark.parametrize(
    ("response", "outcome"),
    [
        (error("UNAVAILABLE", status=503, Server="nginx"), Outcome.UNKNOWN),
        (error("OVERLOADED", status=429, Via="1.1 proxy"), Outcome.UNKNOWN),
        (error("DISK_FULL", status=507, Server="nginx"), Outcome.UNKNOWN),
        (error("INVALID_ARGUMENT", status=400, Server="nginx"), Outcome.NOT_APPLIED),
        (error("PRECONDITION_FAILED", status=412, Server="nginx"), Outcome.NOT_APPLIED),
    ],
)
def test_a_proxy_may_have_sent_a_write_to_another_node_first(
    response: Step, outcome: Outcome
) -> None:
    with (
        Client(A, transport=Script(response), timeout=0.2) as client,
        pytest.raises(quorate.QuorateError) as raised,
    ):
        client.put("k", "v")
    assert raised.value.outcome is outcome


def test_a_late_reply_to_a_renewal_counts() -> None:
    async def main() -> None:
        hosts: list[str] = []
        repeated = asyncio.Event()

        async def answer(request: httpx.Request) -> httpx.Response:
            hosts.append(request.url.host)
            if len(hosts) == 2:
                await repeated.wait()
            elif len(hosts) > 2:
                repeated.set()
                await asyncio.Event().wait()
            return httpx.Response(200, json={"lease_id": "5", "ttl_ms": 5000, "remaining_ms": 5000})

        async with AsyncClient([A, B], transport=httpx.MockTransport(answer), timeout=1) as client:
            lease = await client.grant_lease(5)
            granted = lease._deadline
            while lease._deadline == granted:
                assert await lease.wait_lost(0.01) is None
            assert hosts[:3] == ["a", "a", "b"]

    asyncio.run(main())


@pytest.mark.parametrize("kind", ["lock", "lease"])
def test_a_release_waits_for_earlier_writes(kind: str) -> None:
    async def main() -> None:
        received, finish = asyncio.Event(), asyncio.Event()

        async def answer(request: httpx.Request) -> httpx.Response:
            if request.url.path == "/v1/watch":
                await asyncio.Event().wait()
            if request.url.path == "/v1/key":
                received.set()
                await finish.wait()
            assert request.method != "DELETE" or finish.is_set()
            return httpx.Response(200, json=LEASE.json() | ACQUIRED.json() | WRITTEN.json())

        async with AsyncClient(A, transport=httpx.MockTransport(answer)) as client:
            lock, lease = client.lock("job"), await client.grant_lease(60)
            await lock.acquire()
            put = asyncio.create_task(client.put("k", "v"))
            await received.wait()
            release = asyncio.create_task(lock.release() if kind == "lock" else lease.revoke())
            await lease.renew()
            await lease.renew()
            finish.set()
            await asyncio.gather(put, release)

    asyncio.run(main())
