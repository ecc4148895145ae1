"""Tests the LangChain vector store against a cluster, and compares it with the in-memory store."""

import asyncio
import operator
import random
import re
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any, Literal

import pytest
from frameworks import LOADED, STORED, embed, run_guide_example
from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_core.indexing import InMemoryRecordManager, aindex, index
from langchain_core.language_models import ParrotFakeChatModel
from langchain_core.vectorstores import InMemoryVectorStore

import quorate
from quorate import AsyncClient, Client
from quorate.langchain import QuorateVectorStore

Predicate = Callable[[Document], bool]


class Words(Embeddings):
    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        return [embed(text) for text in texts]

    def embed_query(self, text: str) -> list[float]:
        return embed(text)


class Recording(Words):
    """Records the size of each call, and returns the given vectors for some texts."""

    def __init__(self, **vectors: list[float]) -> None:
        self.calls: list[int] = []
        self.vectors = vectors

    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        self.calls.append(len(texts))
        return [self.vectors.get(text, [1, 0]) for text in texts]


class AsyncOnly(Words):
    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        raise AssertionError("the blocking model was called")

    def embed_query(self, text: str) -> list[float]:
        raise AssertionError("the blocking model was called")

    async def aembed_documents(self, texts: list[str]) -> list[list[float]]:
        return [embed(text) for text in texts]

    async def aembed_query(self, text: str) -> list[float]:
        return embed(text)


@pytest.fixture
def store(client: Client, name: str) -> QuorateVectorStore:
    return QuorateVectorStore(client, name, Words(), indexes=["year"])


def ids(documents: list[Document]) -> list[str | None]:
    return [document.id for document in documents]


def test_guide_example(client: Client) -> None:
    variables = run_guide_example(
        "LangChain", client=client, embeddings=Words(), llm=ParrotFakeChatModel()
    )
    assert variables["answer"].content == (
        "Answer from this context:\nBackups run every night.\n\nWhen do backups run?"
    )


def random_filter(rng: random.Random, depth: int) -> tuple[dict[str, Any], Predicate]:
    """Returns a filter, and the equivalent function for the in-memory store."""
    kind = rng.choice(["$and", "$or", "$not", "field"]) if depth else "field"
    if kind == "$not":
        filter, test = random_filter(rng, depth - 1)
        return {kind: filter}, lambda document: not test(document)
    if kind != "field":
        parts = [random_filter(rng, depth - 1) for _ in range(rng.randint(1, 3))]
        combine = all if kind == "$and" else any
        return {kind: [part[0] for part in parts]}, lambda d: combine(t(d) for _, t in parts)
    year, langs, tag = rng.randint(2020, 2024), rng.sample(["en", "de", "fr"], 2), rng.choice("abc")
    name = rng.choice(["gt", "gte", "lt", "lte"])
    compare = getattr(operator, name.replace("te", "e"))
    choices: list[tuple[str, Any, Callable[[Any], bool]]] = [
        ("year", year, lambda found: found == year),
        ("year", {"$ne": year}, lambda found: found != year),
        ("year", {f"${name}": year}, lambda found: found is not None and compare(found, year)),
        ("year", {"$exists": False}, lambda found: found is None),
        ("lang", {"$in": langs}, lambda found: found in langs),
        ("lang", {"$nin": langs}, lambda found: found not in langs),
        ("lang", {"$contains": "e"}, lambda found: "e" in (found or "")),
        ("tags", tag, lambda found: tag in (found or [])),
        ("tags", {"$all": [tag, "a"]}, lambda found: {tag, "a"} <= {*(found or [])}),
    ]
    key, condition, matches = rng.choice(choices)
    return {key: condition}, lambda document: matches(document.metadata.get(key))


def test_matches_the_in_memory_store(store: QuorateVectorStore, rng: random.Random) -> None:
    reference = InMemoryVectorStore(Words())
    documents = []
    for number in range(80):
        metadata = {
            "year": rng.randint(2020, 2024),
            "lang": rng.choice(["en", "de", "fr"]),
            "tags": rng.sample("abc", rng.randint(0, 3)),
        }
        present = {key: value for key, value in metadata.items() if rng.random() < 0.8}
        documents.append(Document(f"text {number}", id=str(number), metadata=present))
    assert store.add_documents(documents) == reference.add_documents(documents)
    for round in range(100):
        filter, test = random_filter(rng, 3)
        query, k = f"query {rng.random()}", rng.choice([1, 4, 100])
        found = dict_of(store.similarity_search_with_score(query, k, filter=filter))
        expected = dict_of(reference.similarity_search_with_score(query, k, filter=test))
        assert found == pytest.approx(expected, abs=1e-5), filter
        assert list(found.values()) == sorted(found.values(), reverse=True)
        if round % 10 == 0:
            assert store.max_marginal_relevance_search(
                query, 4, 10, 0.3, filter=filter
            ) == reference.max_marginal_relevance_search(query, 4, 10, 0.3, filter=test), filter
        if round % 10 == 5:
            store.delete(filter=filter)
            remaining = [document for document in documents if not test(document)]
            assert store.get_by_ids([str(number) for number in range(80)]) == remaining, filter
            store.add_documents(documents)


def dict_of(scored: list[tuple[Document, float]]) -> dict[str | None, float]:
    return {document.id: score for document, score in scored}


def test_a_store_is_empty_until_the_first_write(
    store: QuorateVectorStore, client: Client, name: str
) -> None:
    assert store.add_texts([]) == []
    assert store.similarity_search("cat") == store.max_marginal_relevance_search("cat") == []
    assert store.get_by_ids(["a"]) == []
    assert store.delete(["a"]) and store.delete(filter={"year": 1})
    assert client.get_collection(name) is None
    store.add_texts(text for text in ["cat"])
    info = client.get_collection(name)
    assert info and (info.indexes, info.text_fields, info.documents) == (["year"], ["text"], 1)


def test_ids_are_generated_kept_and_overwritten(store: QuorateVectorStore) -> None:
    documents = [Document("cat", id="a", metadata={"id": 1, "n": {"m": [None]}}), Document("")]
    first, second = store.add_documents(documents)
    assert first == "a" and documents[1].id is None
    assert store.get_by_ids([second, "missing", "a"]) == [Document("", id=second), documents[0]]
    assert store.add_texts(["bird", "dog"], ids=["a", "a"]) == ["a", "a"]
    store.delete([second, "missing"])
    store.delete([])
    assert store.similarity_search("cat") == [Document("dog", id="a")]


def test_relevance_scores_and_thresholds(store: QuorateVectorStore) -> None:
    store.add_texts(["cat", "cat dog", "bird"], ids=["a", "b", "c"])
    cosines = dict_of(store.similarity_search_with_score("cat"))
    relevance = dict_of(store.similarity_search_with_relevance_scores("cat"))
    assert relevance == pytest.approx({id: (cosine + 1) / 2 for id, cosine in cosines.items()})
    retriever = store.as_retriever(
        search_type="similarity_score_threshold", search_kwargs={"score_threshold": 0.75}
    )
    assert ids(retriever.invoke("cat")) == ["a", "b"]


def test_hybrid_search(store: QuorateVectorStore, client: Client, name: str) -> None:
    store.add_texts(["cat", "dog"], [{"year": 1}, {"year": 2}], ids=["cat", "dog"])
    client.upsert(name, [quorate.Document("no vector", {"text": "bird"})])
    by_vector = store.similarity_search_by_vector
    assert ids(by_vector(embed("cat"), 1, query="dog")) == ["cat"]
    assert ids(by_vector(embed("cat"), 1, query="dog", hybrid=True)) == ["dog"]
    assert ids(by_vector(embed("cat"), 1, query="dog", hybrid=True, text_weight=0.001)) == ["cat"]
    assert ids(store.similarity_search("dog", hybrid=True, filter={"year": 1})) == ["cat"]
    assert len(store.max_marginal_relevance_search("bird", hybrid=True)) == 2
    scores = dict_of(store.similarity_search_with_relevance_scores("cat", hybrid=True))
    assert scores == pytest.approx({"cat": 1, "dog": 0.49}, abs=0.01)
    assert store.similarity_search_with_score("", hybrid=True)[0][1] == pytest.approx(0.5)


@pytest.mark.parametrize("cleanup", ["incremental", "full", "scoped_full"])
def test_indexing_with_cleanup(
    store: QuorateVectorStore, cleanup: Literal["incremental", "full", "scoped_full"]
) -> None:
    def documents(**texts: str) -> list[Document]:
        return [Document(text, metadata={"source": source}) for source, text in texts.items()]

    records = InMemoryRecordManager("test")
    options: dict[str, Any] = dict(cleanup=cleanup, source_id_key="source", key_encoder="sha256")
    index(documents(a="cat", b="dog", c="fish"), records, store, **options)
    index(documents(a="cat", b="bird", c="fish"), records, store, **options)
    asyncio.run(aindex(documents(a="cow", b="bird"), records, store, **options))
    expected = ["bird", "cow"] if cleanup == "full" else ["bird", "cow", "fish"]
    assert sorted(found.page_content for found in store.similarity_search("cat", 10)) == expected


def test_asynchronous_methods_work_on_any_event_loop(client: Client, name: str) -> None:
    documents = [Document("cat", id="a"), Document("dog", id="b")]
    store = asyncio.run(
        QuorateVectorStore.afrom_documents(documents, AsyncOnly(), client=client, collection=name)
    )
    for search_type in "similarity", "similarity_score_threshold", "mmr":
        assert asyncio.run(store.asearch("dog", search_type, k=1, hybrid=True)) == documents[1:]
    assert asyncio.run(store.asimilarity_search_by_vector(embed("cat"), 1)) == documents[:1]
    asyncio.run(store.adelete(["a"]))
    assert asyncio.run(store.aget_by_ids(["a", "b"])) == documents[1:]


def test_ordinary_inputs_are_accepted(store: QuorateVectorStore) -> None:
    store.add_texts(["cut \ud83d"], [{"at": datetime(2024, 1, 1, tzinfo=UTC)}])
    filter = {"at": {"$gte": "2024-01-01T00:00:00Z"}}
    [found] = store.similarity_search("cut \ud83d", 2**31, filter=filter, hybrid=True)
    assert found.page_content == "cut \ufffd"
    assert store.similarity_search("cut", 0) == []


def test_none_stands_for_an_omitted_argument(store: QuorateVectorStore) -> None:
    metadatas: Any = [None, {"year": 1}]
    store.add_texts(["cat", "dog"], metadatas, ids=["a", "b"])
    store.delete(["b"], filter=None)
    assert store.similarity_search("cat", filter=None) == [Document("cat", id="a")]


def test_batches_and_results_may_exceed_one_request(client: Client, name: str) -> None:
    texts = [f"{number} {'x' * 4000}" for number in range(1100)]
    store = QuorateVectorStore.from_texts(
        texts, Words(), client=client, collection=name, full_text=False
    )
    found = store.similarity_search(texts[7], 2000)
    assert (len(found), found[0].page_content) == (1000, texts[7])


def test_an_existing_collection_is_checked_and_indexed(client: Client, name: str) -> None:
    client.create_collection(name, dimension=len(embed("")))
    client.upsert(name, [quorate.Document("a", {"body": "cat", "text": 1}, embed("cat"))])
    store = QuorateVectorStore(client, name, Words(), indexes=["year"], text_field="body")
    assert store.similarity_search("cat") == [Document("cat", id="a", metadata={"text": 1})]
    info = client.get_collection(name)
    assert info and "year" in [*info.indexes, *info.building_indexes]
    with pytest.raises(ValueError, match="not created with the language"):
        QuorateVectorStore(client, name, Words(), language="english")
    client.create_collection(f"{name}-dot", dimension=2, metric="dot")
    with pytest.raises(ValueError, match="cosine"):
        QuorateVectorStore(client, f"{name}-dot", Words())


def test_an_index_that_cannot_be_added_is_only_a_warning(
    store: QuorateVectorStore, client: Client, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    store.add_texts(["cat"])
    too_many = [f"key{number}" for number in range(17)]
    assert QuorateVectorStore(client, name, Words(), indexes=too_many).similarity_search("cat")
    assert "cannot index" in caplog.text


def test_misuse_is_rejected_and_changes_nothing(store: QuorateVectorStore, name: str) -> None:
    store.add_texts(["cat"], ids=["a"])
    unchecked: Any = store
    mistakes: list[tuple[str, Callable[[], object]]] = [
        ("reserved for the text", lambda: store.add_texts(["a", "b"], [{}, {"text": 1}])),
        ("ids has 1 elements", lambda: store.add_texts(["a", "b"], ids=["a"])),
        ("metadatas has 1 elements", lambda: store.add_texts(["a", "b"], [{}])),
        ("found str", lambda: store.add_texts("dog")),
        ("found str", lambda: unchecked.delete("a")),
        ("either ids or", store.delete),
        ("either ids or", lambda: store.delete(filter={})),
        ("either ids or", lambda: store.delete(["a"], filter={"year": 1})),
        ("'filters'", lambda: store.similarity_search("cat", filters={"year": 1})),
        ("must be a dict", lambda: unchecked.similarity_search("cat", filter=lambda _: True)),
        ("found Pattern", lambda: store.delete(filter={"a": {"$ne": re.compile("a")}})),
        ("exceeds 64 bits", lambda: store.delete(filter={"a": {"$lt": 2**64}})),
        ("$like supports", lambda: store.delete(filter={"a": {"$like": "a%"}})),
        ("found $regex", lambda: store.delete(where_document={"$regex": "a"})),
        ("two names", lambda: store.delete(filter={"a": 1}, where={"b": 1})),
        ("either ids or", lambda: store.delete(filter={}, delete_all=True)),
        ("'namespace'", lambda: store.delete(delete_all=True, namespace="other")),
        ("'namespace'", lambda: store.add_texts(["dog"], namespace="other")),
        ("batch_size must", lambda: store.add_texts(["dog"], batch_size=0)),
        ('stored as "_"', lambda: store.add_texts(["dog"], [{"": 1, "_": 2}])),
        ("found object", lambda: store.add_texts(["dog"], [{"a": object()}])),
        ("offset must", lambda: store.similarity_search("cat", offset=-1)),
        ("requires query", lambda: store.similarity_search_by_vector([1], hybrid=True)),
        ("found AsyncClient", lambda: type(unchecked)(AsyncClient(), name, Words())),
    ]
    for message, mistake in mistakes:
        with pytest.raises((TypeError, ValueError), match=re.escape(message)):
            mistake()
    assert store.similarity_search("cat") == [Document("cat", id="a")]


def test_sends_candidates(store: QuorateVectorStore) -> None:
    store.add_texts(["cat"], ids=["cat"])
    for kind in "similarity", "mmr":
        assert ids(store.search("cat", kind, candidates=50)) == ["cat"]
        with pytest.raises(ValueError, match="candidates must be"):
            store.search("cat", kind, candidates=10_001)


def test_converts_the_metadata_of_loaders(store: QuorateVectorStore) -> None:
    store.add_texts(["cat", "dog"], [LOADED | {"": {"": 1}, "$id": 2}, {}], ids=["a", "b"])
    assert store.get_by_ids(["a"])[0].metadata == STORED | {"_": {"_": 1}, "_$id": 2}
    filter = {key: LOADED[key] for key in ("hash", "source", "title", "length", "infinite")}
    assert ids(store.similarity_search("cat", filter=filter | {"items.parent.$ref": "#/body"})) == [
        "a"
    ]


def test_an_invalid_batch_is_neither_embedded_nor_written(client: Client, name: str) -> None:
    model = Recording()
    store = QuorateVectorStore(client, name, model)
    documents = [Document("cat") for _ in range(2000)]
    documents[1500].metadata["words"] = [1] * 1001
    with pytest.raises(ValueError, match='index 1500 .* "words" has 1001 values'):
        store.add_documents(documents, batch_size=10)
    with pytest.raises(ValueError, match="index 1500"):
        asyncio.run(store.aadd_documents(documents))
    assert (model.calls, client.get_collection(name)) == ([], None)


@pytest.mark.parametrize("vector", [[0, 1e-20], [1, float("nan")], [1, 1e39], [1], [1] * 4097])
def test_an_invalid_embedding_writes_nothing(
    client: Client, name: str, vector: list[float]
) -> None:
    store = QuorateVectorStore(client, name, Recording(dog=vector))
    with pytest.raises(ValueError, match="index 1 .* the embedding"):
        store.add_texts(["cat", "dog"], batch_size=1)
    assert client.get_collection(name) is None


def test_limits_equal_those_of_the_server(client: Client, name: str) -> None:
    def documents(excess: int) -> list[tuple[str, dict[str, Any]]]:
        deep: Any = 1
        for level in range(16 + excess):
            deep = [deep] if level % 2 else {"a": deep}
        mixed: Any = [None, True, 0, -64, 64, -(2**63), 0.5, "é", {}, [], {"a": ""}]
        return [
            ("é" * 256 + "x" * excess, {}),
            ("name", {"a": {"é" * 128 + "x" * excess: 1}}),
            ("list", {"a": [1] * (1000 + excess)}),
            ("depth", {"a": deep}),
            ("values", {"a": [[1] * 999] * 99, "b": [1] * (997 + excess)}),
            ("indexed", {"i": [{"j": [1, None, [2], {}]}] * 100, "i.j": [1] * (56 + excess)}),
            ("size", {"a": mixed, "b": "x" * (1_048_447 + excess)}),
        ]

    client.create_collection(name, dimension=2, indexes=["i.j"])
    model = Recording()
    store = QuorateVectorStore(client, name, model)
    for id, metadata in documents(excess=1):
        with pytest.raises((quorate.InvalidArgumentError, quorate.TooLargeError)):
            client.upsert(name, [quorate.Document(id, metadata | {"text": "cat"}, [1, 0])])
        with pytest.raises(ValueError, match="was not written"):
            store.add_texts(["cat"], [metadata], ids=[id])
    assert model.calls == []
    for id, metadata in documents(excess=0):
        assert store.add_texts(["cat"], [metadata], ids=[id]) == [id]


def test_batch_size_limits_the_calls_of_the_model(client: Client, name: str) -> None:
    model = Recording()
    options: dict[str, Any] = {"client": client, "collection": name, "batch_size": 2}
    QuorateVectorStore.from_texts(["cat"] * 3, model, **options)
    asyncio.run(QuorateVectorStore.afrom_texts(["cat"] * 3, model, **options))
    assert (model.calls, client.count(name)) == ([2, 1, 2, 1], 6)


def test_options_of_other_stores(store: QuorateVectorStore) -> None:
    metadatas: Any = [{"year": 1, "file": "a_b"}, {"year": 2, "file": "ab"}, {"year": 3}]
    store.add_texts(["cat", "cat dog", "bird"], metadatas, ids=[*"abc"], wait=True)
    cases: list[tuple[dict[str, Any], str]] = [
        ({"score_threshold": 0.5}, "ab"),
        ({"score_threshold": 0.9, "alpha": 0.5}, "ab"),
        ({"score_threshold": 0.9, "alpha": 1}, "a"),
        ({"alpha": 0, "exact": True}, "ab"),
        ({"score_threshold": 1, "alpha": 0}, "a"),
        ({"offset": 1, "k": 1}, "b"),
        ({"fetch_k": 50, "namespace": None, "ef_search": 50}, "abc"),
        ({"exact": True}, "abc"),
        ({"pre_filter": {"year": [1, 3]}}, "ac"),
        ({"filter": {"year": {"$between": [2, 3], "$neq": 3}}}, "b"),
        ({"filter": {"year": {"$not": {"$gt": 2}}, "$nor": [{"year": 1}]}}, "b"),
        ({"filter": {"$not": [{"year": 1}, {"year": 2}]}}, "c"),
        ({"filter": {"file": {"$like": r"%\_%"}}}, "a"),
        ({"where_document": {"$contains": "cat"}, "where": {"year": {"$gt": 1}}}, "b"),
        ({"where_document": {"$or": [{"$not_contains": "cat"}, {"$contains": "dog"}]}}, "bc"),
    ]
    for options, expected in cases:
        for kind in "similarity", "mmr":
            retriever = store.as_retriever(
                search_type=kind, search_kwargs=options | {"lambda_mult": 1}
            )
            assert ids(retriever.invoke("cat")) == [*expected], options
            assert ids(asyncio.run(retriever.ainvoke("cat"))) == [*expected], options
    assert ids(store.similarity_search("cat", 4, {"year": 3})) == ["c"]
    store.delete(where={"year": [2, 3]}, where_document={"$contains": "cat"})
    assert ids(store.similarity_search("cat")) == ["a", "c"]
    asyncio.run(store.adelete(delete_all=True))
    assert store.similarity_search("cat") == []


def test_a_store_follows_the_switch_of_an_alias(client: Client, name: str) -> None:
    first = QuorateVectorStore(client, f"{name}-1", Words())
    first.add_texts(["first"], ids=["first"])
    QuorateVectorStore(client, f"{name}-2", Words()).add_texts(["second"], ids=["second"])
    client.set_alias(name, f"{name}-1")
    store = QuorateVectorStore(client, name, Words(), indexes=["year"])
    assert ids(store.similarity_search("first")) == ["first"]

    client.set_alias(name, f"{name}-2")
    store.add_texts(["new"], ids=["new"])
    assert ids(store.similarity_search("new")) == ["new", "second"]
    assert ids(first.similarity_search("new")) == ["first"]
