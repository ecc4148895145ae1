"""Tests the client against a real cluster."""

import asyncio
import itertools
import os
import queue
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import EmbeddingServer

import quorate
from quorate import AsyncClient, Client, Compare, Document, Op, Outcome, Watch, WatchEvent

WAIT = 20


def next_event(watch: Watch) -> WatchEvent:
    event = watch.poll(WAIT)
    assert event is not None
    return event


def summary(event: WatchEvent) -> tuple[str, str | None]:
    return event.type, event.document.id if event.document else event.kv.key if event.kv else None


def test_keys_and_conditions(client: Client, name: str) -> None:
    assert client.get(name) is None
    first = client.put(name, "one", if_absent=True)
    second = client.put(name, "two", if_revision=first.revision, return_previous=True)
    assert second.previous and second.previous.text == "one"
    assert client.get(name) == quorate.KeyValue(name, b"two", second.revision, first.revision, 2)
    with pytest.raises(quorate.PreconditionFailedError) as failure:
        client.delete(name, if_revision=first.revision)
    assert failure.value.current_revision == second.revision
    assert (failure.value.observed_revision or 0) >= second.revision
    assert failure.value.outcome is Outcome.NOT_APPLIED
    assert client.delete(name, if_version=2).deleted
    with pytest.raises(quorate.InvalidArgumentError):
        client.put(name, "", ttl=1, lease_id=1)


def test_largest_value_of_control_characters(client: Client, name: str) -> None:
    value = bytes(1536 << 10)
    client.put(name, value)
    found = client.get(name)
    assert found and found.value == value
    client.delete(name)


def test_scans_any_bytes_across_pages(
    client: Client, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    odd = [f"{name}/../a b+%2F?é".encode(), name.encode() + b"/\xff\x00"]
    for key in odd:
        client.put(key, key)
    found = client.get_many([odd[1], name, odd[0]])
    assert [kv and kv.value for kv in found] == [odd[1], None, odd[0]]
    for batch in range(3):
        client.transaction(then=[Op.put(f"{name}/{batch}-{i:03}", "") for i in range(400)])
    scanned = list(client.scan(f"{name}/", snapshot=True))
    assert len(scanned) == 1202
    assert list(client.scan(f"{name}/", descending=True)) == scanned[::-1]
    monkeypatch.setattr("quorate._keys._COUNT_PAGE_SIZE", 500)
    assert client.count_keys(f"{name}/") == 1202
    assert client.count_keys(start=f"{name}/1", end=f"{name}/2") == 400
    assert client.get(scanned[-1].key) == scanned[-1]
    assert len(list(client.scan(start=f"{name}/0", end=f"{name}/3", limit=1100))) == 1100
    assert client.delete_prefix(f"{name}/") == 1202


def test_transactions(client: Client, name: str) -> None:
    revision = client.put(name, "old").revision
    compare = [Compare.revision(name, revision), Compare.exists(f"{name}/x", False)]
    then = [Op.put(name, "new", return_previous=True), Op.delete(f"{name}/x")]
    won = client.transaction(compare, then)
    assert won.succeeded and won.results[0].kv and won.results[0].kv.text == "old"
    lost = client.transaction(compare, then, [Op.get(name), Op.get(f"{name}/x")])
    assert not lost.succeeded
    assert lost.revision == 0 and lost.observed_revision >= won.observed_revision == won.revision
    assert [result.kv and result.kv.revision for result in lost.results] == [won.revision, None]


def test_ranges_and_nested_transactions(client: Client, name: str) -> None:
    prefix = name.encode() + b"\xfe"
    empty = Compare.exists(prefix, False)
    reads = [Op.get_range(prefix, descending=True, limit=1), Op.count_keys(prefix)]
    puts = [Op.put(prefix + b"1", "a"), Op.put(prefix + b"2", "b")]
    outer = client.transaction(then=[*puts, Op.transaction([empty.with_prefix()], reads)])
    assert outer.results[2].succeeded
    last, counted = outer.results[2].results
    assert [kv.text for kv in last.kvs] == ["b"] and last.more and counted.count == 2
    assert not client.transaction([empty.with_prefix()]).succeeded
    assert client.transaction([empty.with_range_end(prefix + b"1")]).succeeded


def test_past_revisions_and_previous_values(client: Client, name: str) -> None:
    revision = client.put(name, "old").revision
    old = client.get(name)
    client.delete(name)
    assert client.get(name, at_revision=revision) == old
    assert list(client.scan(name, at_revision=revision)) == [old]
    assert client.count_keys(name, at_revision=revision) == 1
    with pytest.raises(quorate.FutureRevisionError):
        client.get(name, at_revision=2**62)
    with client.watch(name, start_revision=revision, previous=True) as watch:
        created = next_event(watch)
        assert created.previous is None
    with client.watch(name, cursor=created.cursor, previous=True) as watch:
        assert next_event(watch).previous == old


def test_watch_reports_snapshot_changes_and_expiry(client: Client, name: str) -> None:
    client.put(f"{name}/a", "line\u2028break\n")
    with client.watch(prefix=f"{name}/", snapshot=True) as watch:
        existing = next_event(watch)
        assert existing.snapshot and existing.kv and existing.kv.text == "line\u2028break\n"
        assert next_event(watch).type == "snapshot_complete"
        client.transaction(then=[Op.delete(f"{name}/a"), Op.put(f"{name}/b", "", ttl=0.05)])
        deleted = next_event(watch)
        assert summary(deleted) == ("delete", f"{name}/a") and not deleted.last_in_transaction
        cursor = watch.cursor
    with client.watch(prefix=f"{name}/", cursor=cursor) as watch:
        assert summary(next_event(watch)) == ("put", f"{name}/b")
        assert summary(next_event(watch)) == ("expire", f"{name}/b")
    with pytest.raises(quorate.InvalidArgumentError), client.watch(name, cursor="malformed"):
        pass


def test_watch_starts_at_a_revision_or_after_a_write(client: Client, name: str) -> None:
    with ThreadPoolExecutor(16) as threads:
        puts = list(threads.map(lambda i: client.put(name, str(i)), range(32)))
    puts.sort(key=lambda put: put.revision)
    for put, following in itertools.pairwise(puts):
        with client.watch(name, after=put.token) as watch:
            assert next_event(watch).revision == following.revision
    with client.watch(name, start_revision=puts[5].revision) as watch:
        assert next_event(watch).revision == puts[5].revision
    with pytest.raises(quorate.FutureRevisionError), client.watch(name, start_revision=2**63 - 1):
        pass
    with pytest.raises(ValueError, match="at most one"):
        client.watch(name, snapshot=True, start_revision=1)


def test_lease_outlives_its_ttl_until_it_is_revoked(client: Client, name: str) -> None:
    losses = queue.Queue[str]()
    lease = client.grant_lease(3, on_lost=losses.put)
    client.put(name, "", lease_id=lease.id)
    with client.watch(f"{name}/unrenewed") as watch:
        client.put(f"{name}/unrenewed", "", lease_id=client.grant_lease(3, keep_alive=False).id)
        assert [next_event(watch).type, next_event(watch).type] == ["put", "expire"]
    assert client.get(name) and client.get_lease(lease.id) and not lease.lost
    client.revoke_lease(lease.id)
    assert "revoked" in losses.get(timeout=WAIT)
    assert lease.lost and client.get(name) is None and client.get_lease(lease.id) is None


def test_lock_excludes_others_and_reports_its_loss(client: Client, name: str) -> None:
    losses = queue.Queue[str]()
    other = client.lock(f"{name}/a b")
    with pytest.raises(quorate.LockLostError):
        with client.lock(f"{name}/a b", on_lost=losses.put) as lock:
            assert not other.acquire(0) and not other.acquire(0.1)
            assert client.transaction([lock.guard]).succeeded
            client.delete(f"{name}/a b/.lock")
            assert losses.get(timeout=WAIT) == lock.wait_lost(WAIT)
            assert not lock.held and not client.transaction([lock.guard]).succeeded
    with other:
        assert other.fencing_token > lock.fencing_token
    assert list(client.scan(name)) == []


def test_waiters_acquire_in_order(endpoints: list[str], name: str) -> None:
    async def main() -> list[int]:
        order: list[int] = []

        async def contend(number: int) -> None:
            async with client.lock(name):
                order.append(number)

        async with AsyncClient(endpoints, timeout=WAIT) as client:
            tasks = []
            async with client.lock(name), client.watch(prefix=f"{name}/.waiters/") as waiters:
                for number in range(4):
                    tasks.append(asyncio.create_task(contend(number)))
                    assert await waiters.poll(WAIT)
                tasks.pop(1).cancel()
                left = await waiters.poll(WAIT)
                assert left and left.type == "delete"
            await asyncio.gather(*tasks)
        return order

    assert asyncio.run(main()) == [0, 2, 3]


def test_election(client: Client, name: str) -> None:
    leaders = client.election(name).observe()
    assert next(leaders) is None
    with client.election(name, "first") as election:
        assert next(leaders) == quorate.Holder(b"first", election.fencing_token)
        election.proclaim("renamed")
        assert (
            next(leaders) == election.leader() == quorate.Holder(b"renamed", election.fencing_token)
        )
        assert election.held
    assert next(leaders) is None
    with pytest.raises(quorate.LockLostError):
        election.proclaim("too late")


def test_documents(client: Client, name: str) -> None:
    client.create_collection(name, dimension=2, indexes=["n"], text_fields=["title"])
    assert "author.name" in client.alter_collection(name, add_indexes=["author.name"]).indexes
    assert name in [collection.name for collection in client.list_collections()]
    client.insert(name, [Document(f"d/{n}", {"n": n}, [1, n]) for n in range(150)])
    with pytest.raises(quorate.PreconditionFailedError):
        client.insert(name, [Document("d/0")])
    with client.watch(collection=name) as watch:
        client.update_document(name, "d/7", set={"author.name": "Ada", "title": "hi"}, unset=["n"])
        assert summary(next_event(watch)) == ("put", "d/7")
    stored = client.get_document(name, "d/7")
    assert stored and stored.vector == [1, 7]
    assert stored.metadata == {"author": {"name": "Ada"}, "title": "hi"}
    client.replace(name, stored, stored.revision)
    with pytest.raises(quorate.PreconditionFailedError):
        client.replace(name, stored, stored.revision)
    found = list(client.query(name, {"n": {"$gte": 10}}, order_by="n", descending=True))
    assert [document.metadata["n"] for document in found] == list(range(149, 9, -1))
    with pytest.raises(ValueError, match="without its vector"):
        client.upsert(name, found[:1])
    assert [hit.document.id for hit in client.search(name, vector=[1, 0], limit=1)] == ["d/0"]
    assert [hit.document.id for hit in client.search(name, text="hi")] == ["d/7"]
    exists = Compare.exists("d/1").in_collection(name)
    operations = [
        Op.update_documents(name, ["d/1"], set={"n": 0}),
        Op.delete_documents(name, ["d/2"]),
    ]
    assert client.transaction([exists], operations).results[1].deleted == 1
    assert client.count(name, {"n": 0}) == 2
    assert client.delete_where(name, {"n": {"$gte": 10}}) == 140
    assert client.delete_documents(name, ["d/0", "missing"]) == 1
    for n in range(4):
        client.insert(name, [Document(f"large/{n}", {"raw": "x" * 900_000}, [1, 0])])
    with pytest.raises(quorate.ResultTooLargeError):
        client.search(name, vector=[1, 0])
    large = {"raw": {"$exists": True}}
    for vectors in False, True:
        hits = client.search(name, vector=[1, 0], filter=large, vectors=vectors, atomic=False)
        assert [hit.document for hit in hits] == list(client.query(name, large, vectors=vectors))
    client.drop_collection(name)
    assert client.get_collection(name) is None


def test_search_settings_and_explanations(client: Client, name: str) -> None:
    info = client.create_collection(name, dimension=2, candidates=50, quantization="off")
    assert (info.candidates, info.quantization) == (50, "off")
    info = client.alter_collection(name, candidates=0, quantization="auto")
    assert (info.candidates, info.quantization) == (0, "auto")
    for n in range(4):
        client.insert(name, [Document(str(n), {"raw": "x" * 900_000}, [1, n])])
    assert client.search(name, vector=[1, 0], limit=1).explanation is None
    for limit in 1, 4:
        hits = client.search(name, vector=[1, 0], limit=limit, explain=True, atomic=False)
        assert len(hits) == limit and hits.explanation
        assert (hits.explanation.method, hits.explanation.vectors_compared) == ("exact_scan", 4)
    with pytest.raises(ValueError, match="candidates must be"):
        client.search(name, vector=[1, 0], candidates=10_001)


def test_query_explanations(client: Client, name: str) -> None:
    client.create_collection(name, dimension=1, indexes=["n"])
    client.insert(name, [Document(str(n), {"n": n, "m": n}, [1]) for n in range(200)])
    scan = quorate.QueryExplanation("collection scan", 200, 0)
    assert client.explain_count(name, {"m": 1}) == client.explain_query(name, {"m": 1}) == scan
    assert client.explain_query(name, {"m": {"$gte": 0}}, limit=1).documents_examined < 10
    assert client.explain_query(name, order_by="m", limit=1).documents_examined >= 200
    search = client.search(name, vector=[1], filter={"n": 1}, explain=True).explanation
    assert search and search.filter and search.filter.index_entries_examined > 0


def test_search_offset_and_minimum_score(client: Client, name: str) -> None:
    client.create_collection(name, dimension=1, metric="dot")
    client.insert(name, [Document(str(n), {}, [n]) for n in range(-2, 3)])
    for min_score, scores in (None, [1, 0, -1, -2]), (0, [1, 0]), (-1, [1, 0, -1]):
        hits = client.search(name, vector=[1], offset=1, min_score=min_score)
        assert [hit.score for hit in hits] == scores
    with pytest.raises(ValueError, match="offset must be from 0 to 990"):
        client.search(name, vector=[1], offset=991)
    with pytest.raises(ValueError, match="min_score must be a finite number"):
        client.search(name, vector=[1], min_score=float("nan"))


def test_a_collection_reports_its_measured_recall(client: Client, name: str) -> None:
    assert client.create_collection(name, dimension=2, metric="euclidean").recall is None
    for y in range(2):
        client.insert(name, [Document(f"{x},{y}", {}, [x, y]) for x in range(1000)])
    deadline = time.monotonic() + 3 * WAIT
    while not (info := client.get_collection(name)) or not info.recall:
        assert time.monotonic() < deadline
        client.search(name, vector=[500, 0])
        time.sleep(0.05)
    assert 0 < info.recall.value <= 1 <= info.recall.samples
    client.drop_collection(name)


def test_a_retried_insert_survives_an_embedder_failure(
    client: Client, embedder: EmbeddingServer, name: str
) -> None:
    client.create_collection(name, dimension=embedder.dimension, embedder=embedder.config)
    once = client.with_options(idempotency_key=name)
    cat = once.insert_text(name, "A cat")

    embedder.broken = True
    assert once.insert_text(name, "A cat") == cat
    with pytest.raises(quorate.EmbedderFailedError) as failure:
        client.insert_text(name, "A dog")
    assert failure.value.outcome is Outcome.NOT_APPLIED

    embedder.broken = False
    again = client.with_options(idempotency_key=failure.value.idempotency_key)
    dog = again.insert_text(name, "A dog")
    assert [hit.document.id for hit in client.search(name, "dog")] == [dog.id, cat.id]


def test_credentials(endpoints: list[str], name: str) -> None:
    cert, key = os.environ["QUORATE_TEST_CERT"], os.environ["QUORATE_TEST_KEY"]
    # Without a token, the replica's redirect may lead to an endpoint that is not configured.
    with Client(endpoints[1], cert=cert, key=key) as client:
        written = client.put(name, "value")
        assert client.with_options(token=written.token).get(name)
        assert len(client.status()["nodes"]) == 3
    # The client retries until its deadline, which may interrupt the last attempt.
    with (
        Client(endpoints[1], timeout=1) as client,
        pytest.raises((quorate.NotLeaderError, quorate.RequestTimeoutError)) as failure,
    ):
        client.put(name, "value")
    assert endpoints[0] in str(failure.value)
    assert (
        failure.value.outcome is Outcome.NOT_APPLIED or failure.type is quorate.RequestTimeoutError
    )
    with Client(endpoints, token="wrong") as client, pytest.raises(quorate.UnauthenticatedError):
        client.get(name)
    strict = ssl.create_default_context(cafile=os.environ["QUORATE_CACERT"])
    strict.verify_flags |= ssl.VERIFY_X509_STRICT  # The default since Python 3.13.
    strict.load_cert_chain(cert, key)
    with Client(endpoints, ssl_context=strict) as client:
        assert client.get(name)
    with Client(endpoints[0], ssl_context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)) as client:
        with pytest.raises(quorate.UnauthenticatedError, match="CERTIFICATE_VERIFY_FAILED"):
            client.get(name)


def test_nested_names_may_begin_with_a_dollar_sign(client: Client, name: str) -> None:
    client.create_collection(name, indexes=["a.$gt"], text_fields=["a.$ref"])
    client.upsert(name, [Document("x", {"a": {"$gt": 1, "$ref": "cat"}}), Document("y", {"a": 2})])
    assert [found.id for found in client.query(name, {"a.$gt": 1}, order_by="a.$gt")] == ["x"]
    assert [found.id for found in client.query(name, {"a": {"$gt": 1}})] == ["y"]
    assert [hit.document.id for hit in client.search(name, text="cat")] == ["x"]


def test_aliases_and_models(client: Client, name: str, embedder: EmbeddingServer) -> None:
    first, second = f"{name}-1", f"{name}-2"
    for collection in first, second:
        client.create_collection(collection, dimension=embedder.dimension, embedder=embedder.config)
    assert client.set_alias(name, first) is None
    client.insert_text(name, "cat")
    assert len(client.search(name, "cat")) == 1

    renamed = quorate.Embedder(embedder.config.url, "renamed")
    with pytest.raises(quorate.QuorateError, match="reindex"):
        client.alter_collection(name, embedder=renamed)
    info = client.alter_collection(name, embedder=renamed, same_model=True)
    assert (info.name, info.aliases) == (first, [name])

    with client.watch(collection=name) as watch:
        assert client.set_alias(name, second) == first
        with pytest.raises(quorate.CursorExpiredError):
            watch.poll(WAIT)
    assert client.search(name, "cat") == []
    client.drop_alias(name)
    assert client.get_collection(name) is None
