"""Tests timeouts, event loops, cancellation and cleanup on real sockets, without a cluster."""

import asyncio
import json
import logging
import signal
import socket
import threading
import time
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

import quorate
from quorate import AsyncClient, Client, Outcome, QuorateError

WAIT = 20


class Node(ThreadingHTTPServer):
    """Acknowledges every write, and reports one event to every watch."""

    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.connections: set[Handler] = set()
        self.frozen: Callable[[Handler], bool] = lambda connection: False
        self.available = True
        self.batch = threading.Barrier(1)
        self.keys: list[str] = []
        self.tokens: list[str] = []


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Node

    def handle(self) -> None:
        self.server.connections.add(self)
        try:
            super().handle()
        except ConnectionError:
            pass
        finally:
            self.server.connections.remove(self)

    def do_PUT(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.keys.append(self.headers["Idempotency-Key"])
        self.server.tokens.append(self.headers["Authorization"])
        if self.server.frozen(self):
            self.rfile.read()
            return
        self.server.batch.wait(WAIT)
        written = {"revision": "7", "observed_revision": "7", "token": "t", "version": 1}
        body = json.dumps(written).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.close_connection = True
        if self.server.available:
            self.send_response(200)
            self.end_headers()
            data = json.dumps({"type": "put", "revision": "1", "cursor": "1", "key": "k"})
            self.wfile.write(f"event: put\ndata: {data}\n\n".encode())
        while self.server.available:
            self.wfile.write(b": heartbeat\n\n")
            time.sleep(0.02)

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def node() -> Iterator[Node]:
    with Node() as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.available = False
        server.shutdown()


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def assert_unknown(error: QuorateError | None, node: Node) -> None:
    assert error and (error.outcome, error.idempotency_key) == (Outcome.UNKNOWN, node.keys[0])


def test_a_call_leaves_an_endpoint_that_never_responds(node: Node) -> None:
    with Node() as unresponsive, Client([unresponsive.url, node.url], timeout=3) as client:
        assert client.put("k", "v").revision == 7


def test_a_grpc_port_is_reported_as_the_wrong_port(node: Node) -> None:
    class Http2(Handler):
        def do_GET(self) -> None:
            self.wfile.write(bytes([0, 0, 0, 4, 0, 0, 0, 0, 0]))  # An empty SETTINGS frame.

    node.RequestHandlerClass = Http2
    with (
        Client(node.url, timeout=0.5) as client,
        pytest.raises(QuorateError, match="is not an HTTP port"),
    ):
        client.get("k")


def test_a_call_ends_whenever_its_timeout_expires(monkeypatch: pytest.MonkeyPatch) -> None:
    # Like a retry, these calls may have less time left than the smallest valid timeout.
    monkeypatch.setattr("quorate._calls.seconds", lambda *_: None)

    async def main(endpoint: str) -> None:
        # Some of these timeouts expire just as the connection is established.
        for microseconds in range(10, 3000, 10):
            async with AsyncClient(endpoint, timeout=microseconds / 1e6) as client:
                with pytest.raises(quorate.UnavailableError):
                    await asyncio.wait_for(client.get("k"), WAIT)

    with socket.create_server(("127.0.0.1", 0), backlog=1000) as unresponsive:
        asyncio.run(main(f"http://127.0.0.1:{unresponsive.getsockname()[1]}"))


def test_a_retry_uses_a_new_connection_to_the_only_endpoint(node: Node) -> None:
    with Client(node.url, timeout=WAIT) as client, ThreadPoolExecutor(8) as threads:
        node.batch = threading.Barrier(8)
        list(threads.map(client.put, "abcdefgh", "abcdefgh"))
        node.batch = threading.Barrier(1)
        node.frozen = node.connections.copy().__contains__
        assert client.with_options(timeout=3).put("k", "v").revision == 7


def test_the_asyncio_client_works_on_successive_event_loops(node: Node) -> None:
    client = AsyncClient(node.url)
    for _ in range(3):
        assert asyncio.run(client.put("k", "v")).revision == 7
    assert len(node.keys) == 3
    until(lambda: not node.connections)
    asyncio.run(client.close())


def test_a_watch_fails_when_its_event_loop_has_ended(node: Node) -> None:
    watch = AsyncClient(node.url).watch("k")
    assert asyncio.run(watch.poll())
    with pytest.raises(QuorateError, match="event loop"):
        asyncio.run(watch.poll())


def test_an_abandoned_watch_is_closed(node: Node) -> None:
    with Client(node.url) as client:
        for _ in client.watch("k"):
            break
        until(lambda: not node.connections)


def test_a_watch_reports_that_it_is_disconnected(
    node: Node, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "quorate")
    with Client(node.url, timeout=1) as client, client.watch("k") as watch:
        node.available = False
        until(lambda: "disconnected" in caplog.text)
        assert not watch.connected
        node.available = True
        until(lambda: watch.connected and "resumed" in caplog.text)


def test_the_previous_token_is_used_while_its_file_is_invalid(node: Node, tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_text("old\n")
    with Client(node.url, token_file=file) as client:
        file.unlink()
        client.put("k", "v")
        for text in ("", "new"):
            file.write_text(text)
            client.put("k", "v")
    assert node.tokens == ["Bearer old", "Bearer old", "Bearer new"]


def test_closing_the_blocking_client_reports_the_outcome(node: Node) -> None:
    node.frozen = lambda _: True
    with ThreadPoolExecutor() as threads:
        with Client(node.url, timeout=600) as client:
            put = threads.submit(client.put, "k", "v")
            until(lambda: node.keys)
        with pytest.raises(QuorateError, match="closed") as failure:
            put.result(WAIT)
    assert_unknown(failure.value, node)
    with pytest.raises(quorate.CallCanceledError) as later:
        client.put("k", "v")
    assert later.value.outcome is Outcome.NOT_APPLIED
    with pytest.raises(quorate.CallCanceledError) as repeated:
        client.with_options(idempotency_key=node.keys[0]).put("k", "v")
    assert_unknown(repeated.value, node)


def test_closing_the_asyncio_client_reports_the_outcome(node: Node) -> None:
    async def main() -> None:
        async with AsyncClient(node.url, timeout=600) as client:
            put = asyncio.create_task(client.put("k", "v"))
            await asyncio.to_thread(until, lambda: node.keys)
        await asyncio.wait_for(put, WAIT)

    node.frozen = lambda _: True
    with pytest.raises(QuorateError, match="closed") as failure:
        asyncio.run(main())
    assert_unknown(failure.value, node)


def test_a_canceled_write_reports_its_outcome(node: Node) -> None:
    async def main() -> None:
        async with AsyncClient(node.url, timeout=600) as client, asyncio.timeout(None) as limit:
            sent = asyncio.create_task(asyncio.to_thread(until, lambda: node.keys))
            sent.add_done_callback(lambda _: limit.reschedule(0))
            await client.put("k", "v")

    node.frozen = lambda _: True
    with pytest.raises(TimeoutError) as failure:
        asyncio.run(main())
    assert_unknown(QuorateError.find(failure.value), node)


def test_an_interrupted_write_reports_its_outcome(node: Node) -> None:
    def interrupt(connection: Handler) -> bool:
        signal.pthread_kill(caller, signal.SIGUSR1)
        return True

    # A process that was started in the background ignores SIGINT.
    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    caller = threading.get_ident()
    node.frozen = interrupt
    with Client(node.url, timeout=600) as client:
        with pytest.raises(KeyboardInterrupt) as failure:
            client.put("k", "v")
        until(lambda: not node.connections)
    assert_unknown(QuorateError.find(failure.value), node)


def test_a_write_is_canceled_if_the_caller_is_interrupted_before_it_waits(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    def submit(call: Coroutine[None, None, object], loop: asyncio.AbstractEventLoop) -> None:
        monkeypatch.undo()
        asyncio.run_coroutine_threadsafe(call, loop)
        until(lambda: node.keys)
        raise KeyboardInterrupt

    node.frozen = lambda _: True
    with Client(node.url, timeout=600) as client:
        monkeypatch.setattr(asyncio, "run_coroutine_threadsafe", submit)
        with pytest.raises(KeyboardInterrupt) as failure:
            client.put("k", "v")
        assert_unknown(QuorateError.find(failure.value), node)
        until(lambda: not node.connections)
