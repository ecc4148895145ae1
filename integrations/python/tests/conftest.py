"""Fixtures for the tests that need a cluster.

PythonClientIT starts a primary with two replicas that require TLS and credentials, and describes
it in these variables: QUORATE_TEST_ENDPOINTS, QUORATE_CACERT, QUORATE_TOKEN_FILE (of an
administrator), and QUORATE_TEST_CERT and QUORATE_TEST_KEY (an administrator's certificate).
QUORATE_TEST_NEW_NODE is the endpoint of a node that has not joined a cluster. QUORATE_TEST_SEED
is the seed of random choices.
"""

import json
import os
import random
import threading
import uuid
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from quorate import Client, Embedder

WORDS = ["new", "document", "query", "cat", "dog"]


class EmbeddingServer(ThreadingHTTPServer):
    """An embedder with one dimension for each of `WORDS`, and one that is always 1."""

    dimension = len(WORDS) + 1
    broken = False

    @property
    def config(self) -> Embedder:
        return Embedder(f"http://127.0.0.1:{self.server_port}/v1", "words")


class EmbeddingHandler(BaseHTTPRequestHandler):
    server: EmbeddingServer

    def do_POST(self) -> None:
        texts = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["input"]
        vectors = [[text.lower().count(word) for word in WORDS] + [1] for text in texts]
        data = [{"index": index, "embedding": vector} for index, vector in enumerate(vectors)]
        body = json.dumps({"data": data}).encode()
        self.send_response(403 if self.server.broken else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def embedder() -> Iterator[EmbeddingServer]:
    with EmbeddingServer(("127.0.0.1", 0), EmbeddingHandler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="session")
def endpoints() -> list[str]:
    """The endpoints of the cluster, with the primary first."""
    if "QUORATE_TEST_ENDPOINTS" not in os.environ:
        pytest.fail("this test needs a cluster; run deploy/build/quick PythonClientIT")

    def is_replica(endpoint: str) -> bool:
        with Client(endpoint) as node:
            return bool(node.get_replication_status()["role"] == "replica")

    return sorted(os.environ["QUORATE_TEST_ENDPOINTS"].split(","), key=is_replica)


@pytest.fixture
def client(endpoints: list[str]) -> Iterator[Client]:
    with Client(endpoints, timeout=20) as connected:
        yield connected


@pytest.fixture
def name() -> str:
    """A name that no other test uses."""
    return f"t{uuid.uuid4().hex[:12]}"


@pytest.fixture
def rng() -> random.Random:
    seed = int(os.environ.get("QUORATE_TEST_SEED", "1"))
    print(f"seed {seed}")
    return random.Random(seed)
