"""Tests the bulk calls against a simulated server, and against a real cluster."""

import asyncio
import itertools
import json
import random
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import httpx
import numpy
import pandas
import pytest
from conftest import EmbeddingServer

import quorate
from quorate import AsyncClient, BulkWriteError, Client, Document, Outcome

Hook = Callable[[list[str]], Awaitable[httpx.Response | None]]


def error(code: str, outcome: str = "NOT_APPLIED") -> httpx.Response:
    return httpx.Response(400, json={"error": code, "code": code, "outcome": outcome})


def numbered(count: int) -> Iterator[Document]:
    return (Document(str(n), {"n": n}) for n in range(count))


class Server(httpx.MockTransport):
    """Stores documents, after calling a hook with their IDs that may delay or reject them."""

    def __init__(self, hook: Hook | None = None) -> None:
        super().__init__(self.answer)
        self.hook = hook
        self.stored: dict[str, Any] = {}
        self.batches: list[int] = []
        self.in_flight = self.max_in_flight = 0

    async def answer(self, request: httpx.Request) -> httpx.Response:
        documents = json.loads(request.content)["documents"]
        self.in_flight += 1
        self.max_in_flight = max(self.max_in_flight, self.in_flight)
        try:
            if self.hook and (response := await self.hook([each["id"] for each in documents])):
                return response
        finally:
            self.in_flight -= 1
        self.batches.append(len(documents))
        self.stored |= {each["id"]: each["metadata"] for each in documents}
        return httpx.Response(200, json={"revision": "1", "observed_revision": "1", "token": "t"})


def test_keeps_four_batches_in_flight_and_reports_progress() -> None:
    four = asyncio.Barrier(4)

    async def hook(ids: list[str]) -> None:
        await four.wait()

    server = Server(hook)
    progress: list[int] = []
    with Client(transport=server) as client:
        assert client.upsert_all("c", numbered(7500), progress=progress.append) == 7500
    assert server.max_in_flight == 4 and sorted(server.batches) == [500] + [1000] * 7
    assert progress == sorted(set(progress)) and progress[0] < progress[-1] == 7500


def test_slows_down_to_one_batch_while_responses_are_slow(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = SimpleNamespace(monotonic=itertools.count(step=3).__next__)
    monkeypatch.setattr("quorate._bulk.time", clock)
    in_flight = []

    async def hook(ids: list[str]) -> None:
        await asyncio.sleep(0.05)
        in_flight.append(server.in_flight)

    server = Server(hook)
    with Client(transport=server) as client:
        client.upsert_all("c", numbered(10_000))
    assert in_flight[-4:] == [1] * 4


def test_splits_by_size_and_sends_few_texts_at_once() -> None:
    server = Server()
    with Client(transport=server) as client:
        client.upsert_all("c", [Document(str(n), {"f": "x" * 300_000}) for n in range(6)])
        client.upsert_all("c", [Document(str(n), text="x") for n in range(128)])
    assert server.batches == [3, 3, 64, 64]


def test_a_text_does_not_cause_other_documents_to_be_embedded() -> None:
    server = Server()
    with Client(transport=server) as client:
        documents = [Document("a", text="x"), Document("b", {}, [1]), Document("c", {"text": "y"})]
        client.upsert_all("c", documents)
    assert sorted(server.batches) == [1, 2]


@pytest.mark.parametrize("seed", range(20))
def test_the_last_write_wins_and_an_error_describes_every_document(seed: int) -> None:
    chance = random.Random(seed)
    ids = [str(chance.randrange(n + 1) if chance.random() < 0.0005 else n) for n in range(8000)]
    uncertain: list[str] = []

    async def hook(batch: list[str]) -> httpx.Response | None:
        for _ in range(chance.randrange(50)):
            await asyncio.sleep(0)
        if len(batch) > 600 and chance.random() < 0.3:
            return error("TOO_LARGE")
        if seed % 2 and chance.random() < 0.15:
            outcome = chance.choice(["UNKNOWN", "NOT_APPLIED"])
            uncertain.extend(batch if outcome == "UNKNOWN" else [])
            return error("INTERNAL", outcome)
        return None

    async def main() -> int:
        async with AsyncClient(transport=server) as client:
            return await client.upsert_all("c", [Document(ids[n], {"n": n}) for n in range(8000)])

    server = Server(hook)
    try:
        written = list(range(asyncio.run(main())))
        assert len(written) == 8000 and not uncertain
    except BulkWriteError as failure:
        assert isinstance(failure.__cause__, quorate.QuorateError)
        later = list(enumerate(failure.outcomes, failure.completed))
        assert all(ids[n] == id for n, (id, _) in later)
        unknown = [id for id, outcome in failure.outcomes if outcome is Outcome.UNKNOWN]
        assert sorted(unknown) == sorted(uncertain)
        written = list(range(failure.completed))
        written += [n for n, (_, outcome) in later if outcome is Outcome.APPLIED]
        assert (failure.outcome is Outcome.UNKNOWN) == bool(written or unknown)
    assert server.stored == {ids[n]: {"n": n} for n in written}
    assert sum(server.batches) == len(written) and server.in_flight == 0


@pytest.mark.parametrize("count", [0, 2500])
def test_writes_everything_before_a_failure_of_the_input(count: int) -> None:
    def failing() -> Iterator[Document]:
        yield from numbered(count)
        raise OSError("the file is truncated")

    invalid = itertools.chain(numbered(count), [Document("bad", {"f": 1j})], numbered(9000))
    for documents, cause in [(failing(), OSError), (invalid, TypeError)]:
        server = Server()
        with Client(transport=server) as client, pytest.raises(BulkWriteError) as failure:
            client.upsert_all("c", documents)
        assert isinstance(failure.value.__cause__, cause) and not failure.value.outcomes
        assert failure.value.completed == len(server.stored) == count
        assert failure.value.outcome is (Outcome.UNKNOWN if count else Outcome.NOT_APPLIED)


def test_a_failing_progress_callback_stops_the_call() -> None:
    server = Server()
    with Client(transport=server) as client, pytest.raises(BulkWriteError) as failure:
        client.upsert_all("c", numbered(10**9), progress=lambda _: 1 / 0)
    assert isinstance(failure.value.__cause__, ZeroDivisionError)
    assert failure.value.completed == len(server.stored)


def test_a_document_that_is_too_large_stops_the_call_at_its_position() -> None:
    async def hook(ids: list[str]) -> httpx.Response | None:
        return error("TOO_LARGE") if "777" in ids else None

    with Client(transport=Server(hook)) as client, pytest.raises(BulkWriteError) as failure:
        client.upsert_all("c", numbered(1000))
    assert isinstance(failure.value.__cause__, quorate.TooLargeError)
    assert failure.value.completed == 777
    assert failure.value.outcomes == [(str(n), Outcome.NOT_APPLIED) for n in range(777, 1000)]


def test_closing_the_client_leaves_the_batches_in_flight_unknown() -> None:
    arrived = threading.Event()

    async def hook(ids: list[str]) -> None:
        arrived.set()
        await asyncio.Event().wait()

    with ThreadPoolExecutor() as threads, Client(transport=Server(hook)) as client:
        call = threads.submit(client.upsert_all, "c", numbered(2))
        assert arrived.wait(20)
    failure = call.exception()
    assert isinstance(failure, BulkWriteError)
    assert failure.outcomes == [("0", Outcome.UNKNOWN), ("1", Outcome.UNKNOWN)]


def test_canceling_the_call_cancels_its_requests() -> None:
    arrived = asyncio.Event()

    async def hook(ids: list[str]) -> None:
        arrived.set()
        await asyncio.Event().wait()

    async def main() -> None:
        async with AsyncClient(transport=Server(hook), timeout=600) as client:
            call = asyncio.create_task(client.upsert_all("c", numbered(10**9)))
            await arrived.wait()
            call.cancel()
            others = asyncio.all_tasks() - {asyncio.current_task()}
            assert not (await asyncio.wait(others, timeout=20))[1]
            with pytest.raises(asyncio.CancelledError) as cancellation:
                await call
            error = quorate.QuorateError.find(cancellation.value)
            assert isinstance(error, quorate.BulkWriteError) and error.outcome is Outcome.UNKNOWN

    asyncio.run(main())


def test_asynchronous_iterables_and_iterators_that_block_the_loop() -> None:
    async def hook(ids: list[str]) -> None:
        for _ in range(int(ids[0]) // 100):
            await asyncio.sleep(0)

    server = Server(hook)

    async def produced() -> AsyncIterator[Document]:
        for document in numbered(2500):
            await asyncio.sleep(0)
            yield document

    def blocking() -> Iterator[Document]:
        for document in numbered(9000):
            assert server.in_flight == 0, "a request could time out while the iterator blocks"
            yield document

    async def main() -> None:
        progress = asyncio.Queue[int]()
        async with AsyncClient(transport=server) as client:
            assert await client.upsert_all("c", produced(), progress=progress.put) == 2500
            assert not progress.empty()
            assert await client.upsert_all("c", blocking()) == 9000

    asyncio.run(main())
    with Client(transport=server) as client, pytest.raises(TypeError, match="documents must be"):
        client.upsert_all("c", produced())


def test_a_delete_that_continues_skips_no_id_although_one_is_repeated() -> None:
    deleted = []

    def delete_one(request: httpx.Request) -> httpx.Response:
        first, *rest = dict.fromkeys(json.loads(request.content)["ids"])
        deleted.append(first)
        return httpx.Response(200, json={"deleted": 1, "more": bool(rest), "remaining": len(rest)})

    with Client(transport=httpx.MockTransport(delete_one)) as client:
        client.delete_documents("c", ["a", "b", "c", "c"])
    assert deleted == ["a", "b", "c"]


def test_rejects_invalid_arguments_before_it_writes() -> None:
    server = Server()
    with Client(transport=server) as client:
        with pytest.raises(ValueError, match="'ids': 3000, 'vectors': 3001"):
            client.upsert_vectors("c", range(3000), numpy.ones((3001, 2)))
        with pytest.raises(ValueError, match="idempotency key"):
            client.with_options(idempotency_key="k").upsert_all("c", numbered(1))
        with pytest.raises(TypeError, match="ids must be"):
            client.delete_all("c", "abc")
    assert not server.batches


def test_a_blocking_query_outlives_the_event_loop_in_which_it_started() -> None:
    page = {"documents": [{"id": str(n)} for n in range(5)]}
    server = Server()
    target = AsyncClient(transport=server)
    with Client(transport=httpx.MockTransport(lambda _: httpx.Response(200, json=page))) as source:
        documents = source.query("c")
        while asyncio.run(target.upsert_all("c", itertools.islice(documents, 2))):
            pass
    assert len(server.stored) == 5


def test_rejects_arguments_that_would_not_yield_their_rows_in_order() -> None:
    server = Server()
    frame, matrix = pandas.DataFrame({"id": ["a", "b"]}), numpy.ones((2, 2))
    with Client(transport=server) as client:
        with pytest.raises(TypeError, match="ids must be .* found DataFrame"):
            client.upsert_vectors("c", frame, matrix)
        with pytest.raises(TypeError, match="ids must be .* found DataFrame"):
            client.delete_all("c", frame)
        with pytest.raises(TypeError, match="ids must be .* found set"):
            client.upsert_vectors("c", {"a", "b"}, matrix)
        assert not server.batches
        assert client.upsert_vectors("c", {"a": 1, "b": 2}.keys(), matrix) == 2


def test_writes_a_data_frame_without_its_missing_values() -> None:
    server = Server()
    columns = {
        "title": ["a", None],
        "price": numpy.array([0.1, numpy.nan], "f4"),
        "count": pandas.array([2**62 + 1, None], "Int64"),
        "lang": pandas.Categorical(["en", None]),
        "at": pandas.to_datetime(["2024-02-29", None], utc=True),
        "tags": [numpy.array(["x", "y"]), None],
        "by": [{"name": "Ada"}, None],
    }
    frame, matrix = pandas.DataFrame(columns, index=[7, 3]), numpy.ones((2, 2))
    with Client(transport=server) as client:
        with pytest.raises(ValueError, match="same length"):
            client.upsert_vectors("c", frame.index, matrix, frame[:1])
        with pytest.raises(ValueError, match="distinct names"):
            client.upsert_vectors("c", frame.index, matrix, frame[["lang", "lang"]])
        assert not server.batches
        assert client.upsert_vectors("c", frame.index, matrix, frame[[]]) == 2
        assert client.upsert_vectors("c", frame.index, matrix, frame) == 2
    assert server.stored == {
        "7": {
            "title": "a",
            "price": 0.1,
            "count": 2**62 + 1,
            "lang": "en",
            "at": "2024-02-29T00:00:00.000000000Z",
            "tags": ["x", "y"],
            "by": {"name": "Ada"},
        },
        "3": {},
    }


def test_cluster_accepts_a_thousand_embeddings_in_one_write(client: Client, name: str) -> None:
    matrix: Any = numpy.random.default_rng(1).standard_normal((1000, 384), "f4") / 20
    client.create_collection(name, dimension=384)
    client.upsert(name, [Document(str(n), {}, row) for n, row in enumerate(matrix)])
    (hit,) = client.search(name, vector=matrix[7], limit=1, exact=True, vectors=True)
    assert hit.document.vector == matrix[7].tolist()
    client.drop_collection(name)


def test_cluster_round_trip_of_a_matrix(client: Client, name: str) -> None:
    matrix = numpy.random.default_rng(1).standard_normal((1100, 1536), "f4")
    metadata = [{"n": n, "text": "x" * 500} for n in range(1100)]
    client.create_collection(name, dimension=1536)
    assert client.upsert_vectors(name, range(1100), pandas.DataFrame(matrix), metadata) == 1100
    assert client.upsert_all(name, []) == client.delete_all(name, []) == 0
    found = client.get_all(name, reversed(range(1500)))[::-1]
    assert [document.metadata for document in found] == metadata
    assert numpy.array_equal(numpy.array([document.vector for document in found]), matrix)
    assert client.delete_all(name, [*range(1500), 0]) == 1100
    client.drop_collection(name)
    with pytest.raises(quorate.NotFoundError):
        client.get_all(name, ["0"])


def test_cluster_copies_and_deletes_the_results_of_a_query(client: Client, name: str) -> None:
    copy = f"{name}-copy"
    client.create_collection(name)
    client.create_collection(copy)
    client.upsert_all(name, numbered(1200))
    client.upsert(copy, client.query(name, limit=150))
    assert client.upsert_all(copy, client.query(name)) == client.count(copy) == 1200
    assert client.delete_all(name, (document.id for document in client.query(name))) == 1200


def test_cluster_embeds_texts(client: Client, embedder: EmbeddingServer, name: str) -> None:
    client.create_collection(name, dimension=embedder.dimension, embedder=embedder.config)
    client.upsert_all(name, (Document(str(n), text="dog" if n else "cat") for n in range(200)))
    assert client.search(name, "cat", limit=1)[0].document.id == "0"
