"""Tests the LlamaIndex vector store against a cluster, and compares it with the in-memory store."""

import asyncio
import pickle
import random
import re
from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from typing import Any
from unittest.mock import Mock

import pytest
from frameworks import LOADED, STORED, embed, run_guide_example
from llama_index.core import Document, StorageContext, VectorStoreIndex
from llama_index.core.embeddings import BaseEmbedding
from llama_index.core.ingestion import DocstoreStrategy, IngestionPipeline
from llama_index.core.llms import MockLLM
from llama_index.core.node_parser import SentenceSplitter
from llama_index.core.schema import (
    BaseNode,
    ImageNode,
    IndexNode,
    MediaResource,
    Node,
    NodeRelationship,
    RelatedNodeInfo,
    TextNode,
)
from llama_index.core.vector_stores import SimpleVectorStore
from llama_index.core.vector_stores.types import (
    BasePydanticVectorStore,
    FilterCondition,
    FilterOperator,
    MetadataFilter,
    MetadataFilters,
    VectorStoreQuery,
    VectorStoreQueryMode,
)

import quorate
from quorate import Client
from quorate.llama_index import QuorateDocumentStore, QuorateKVStore, QuorateVectorStore


class Words(BaseEmbedding):
    def _get_text_embedding(self, text: str) -> list[float]:
        return embed(text)

    def _get_query_embedding(self, query: str) -> list[float]:
        return embed(query)

    async def _aget_query_embedding(self, query: str) -> list[float]:
        return embed(query)


@pytest.fixture
def store(client: Client, name: str) -> QuorateVectorStore:
    return QuorateVectorStore(client, name, indexes=["year"])


def node(text: str, source: str = "source", /, **metadata: Any) -> TextNode:
    """Returns a node whose ID is its text."""
    relationships = {NodeRelationship.SOURCE: RelatedNodeInfo(node_id=source)}
    return TextNode(
        id_=text, text=text, embedding=embed(text), metadata=metadata, relationships=relationships
    )


def where(key: str, operator: str, value: Any = None) -> MetadataFilters:
    filter = MetadataFilter(key=key, operator=FilterOperator(operator), value=value)
    return MetadataFilters(filters=[filter])


def search(
    store: BasePydanticVectorStore, text: str, k: int = 1000, **options: Any
) -> dict[str, float]:
    """Returns the IDs and similarities of a query's result, in their order."""
    kwargs = options.pop("kwargs", {})
    result = store.query(VectorStoreQuery(embed(text), k, **options), **kwargs)
    return dict(zip(result.ids or [], result.similarities or [], strict=True))


def ids(nodes: Sequence[BaseNode]) -> list[str]:
    return [each.node_id for each in nodes]


def test_guide_example_refreshes_without_duplicates(client: Client) -> None:
    def run() -> dict[str, Any]:
        """Creates all stores again, as a new process does."""
        return run_guide_example("LlamaIndex", client=client, embed_model=Words(), llm=MockLLM())

    first = run()
    # This model answers with its prompt.
    answer = str(first["answer"])
    assert "Backups run every night." in answer and "Certificates" not in answer
    store = first["store"]
    nodes = store.get_nodes()
    index = run()["index"]
    assert ids(store.get_nodes()) == ids(nodes)

    changed = [Document(id_="backups", text="Backups run hourly."), *first["documents"][1:]]
    assert asyncio.run(index.arefresh_ref_docs(changed)) == [True, False, False]
    assert client.count("manual") == 3
    index.delete_ref_doc("tls", delete_from_docstore=True)
    # A process that stops after it has added the nodes leaves no hash.
    assert client.delete("manual/docstore/metadata:invoices").deleted
    run()
    assert sorted(each.text for each in store.get_nodes()) == sorted(each.text for each in nodes)


WORDS = ["a", "ab", "b", "B", ""]


def random_metadata(rng: random.Random) -> dict[str, Any]:
    values = {
        "year": rng.choice([1, 2, 2.0, 2.5, 3]),
        "word": rng.choice(WORDS),
        "tags": rng.sample(WORDS, rng.randint(0, 3)),
        "a.b": rng.choice([rng.choice(WORDS), rng.sample(WORDS, rng.randint(0, 2))]),
        "mixed": rng.choice([True, False, 0, 1, 2, "a", [1], [None], ["a"], [], {"a": 1}]),
    }
    return {
        key: rng.choice([value] * 5 + [None]) for key, value in values.items() if rng.random() < 0.8
    }


def random_filters(rng: random.Random) -> MetadataFilters:
    """Returns filters on types for which the in-memory store raises no error."""
    scalars: list[Any] = [0, 1, 2, 2.5, *WORDS]
    keys = ["year", "word", "tags", "a.b", "mixed", "absent"]
    filters: list[MetadataFilter | MetadataFilters] = []
    for _ in range(rng.choice([0, 1, 1, 1, 1, 2, 2, 3])):
        words, numbers = rng.sample(WORDS, rng.randint(0, 2)), rng.sample(range(4), 2)
        order = rng.choice(["<", "<=", ">", ">="])
        choices = [
            where(rng.choice(keys), "==", rng.choice(scalars)),
            where(rng.choice(keys), "!=", rng.choice([*scalars, None])),
            where(rng.choice(keys), rng.choice(["in", "nin"]), rng.choice([words, numbers])),
            where(rng.choice(keys), "is_empty"),
            where("year", order, rng.choice([1, 2, 2.5])),
            where("word", rng.choice([order, "text_match"]), rng.choice(WORDS)),
            where(rng.choice(["word", "tags", "a.b"]), "contains", rng.choice(WORDS)),
            where("tags", rng.choice(["any", "all"]), words),
        ]
        filters += rng.choice(choices).filters
    return MetadataFilters(filters=filters, condition=rng.choice(list(FilterCondition)))


def test_matches_the_in_memory_store(store: QuorateVectorStore, rng: random.Random) -> None:
    reference = SimpleVectorStore()
    nodes = [node(f"text {number}", **random_metadata(rng)) for number in range(60)]
    assert store.add(nodes) == reference.add(nodes)
    for round in range(200):
        filters, query = random_filters(rng), f"query {rng.random()}"
        node_ids = rng.choice([None, None, rng.sample(ids(nodes), 30)])
        options: dict[str, Any] = {"filters": filters, "node_ids": node_ids}
        k = rng.choice([3, 100])
        found, expected = (search(each, query, k, **options) for each in (store, reference))
        assert found == pytest.approx(expected, abs=1e-5), filters
        assert list(found.values()) == sorted(found.values(), reverse=True)
        if round % 20 == 0:
            assert {*ids(store.get_nodes(**options))} == {*search(reference, query, **options)}
            options |= {"mode": "mmr", "kwargs": {"mmr_threshold": 0.3, "mmr_prefetch_k": 60}}
            found, expected = (search(each, query, 4, **options) for each in (store, reference))
            assert found == pytest.approx(expected, abs=1e-5), filters
        if round % 20 == 10:
            # The server rejects a delete if an empty list could make it match everything.
            if filters.filters and "[]" not in repr(filters):
                for each in store, reference:
                    each.delete_nodes(**options)
                assert {*ids(store.get_nodes())} == {*search(reference, query)}, filters
                assert store.add(nodes) == reference.add(nodes)


def test_nested_filters(store: QuorateVectorStore) -> None:
    store.add([node("a", year=1, lang="en"), node("b", year=2, lang="en"), node("c", year=1)])
    either = MetadataFilters(
        filters=[where("year", "==", 2), where("lang", "is_empty")], condition=FilterCondition.OR
    )
    both = MetadataFilters(filters=[either, where("year", "!=", 2)])
    neither = MetadataFilters(filters=[both], condition=FilterCondition.NOT)
    found = [ids(store.get_nodes(filters=filters)) for filters in (either, both, neither)]
    assert found == [["b", "c"], ["c"], ["a", "b"]]


def test_a_store_is_empty_until_the_first_write(
    store: QuorateVectorStore, client: Client, name: str
) -> None:
    assert store.add([]) == []
    assert store.get_nodes() == store.get_nodes(["a"]) == []
    assert search(store, "cat") == search(store, "cat", mode="mmr") == {}
    store.delete("source")
    store.delete_nodes(["a"])
    store.clear()
    assert client.get_collection(name) is None


def test_nodes_are_returned_unchanged(store: QuorateVectorStore) -> None:
    vector = [0.5, 0.25]
    nodes = [
        node("a", "source", doc_id="own", nested={"a": [1, None]}),
        ImageNode(id_="b", image_url="https://example.com/b.png"),
        IndexNode(id_="c", text="cat", index_id="other"),
        Node(id_="d", text_resource=MediaResource(text="dog")),
    ]
    for each in nodes:
        each.embedding = vector
    assert store.add(nodes) == ["a", "b", "c", "d"]
    assert store.get_nodes() == nodes
    assert store.get_nodes(["c", "missing", "a"]) == [nodes[2], nodes[0]]
    assert store.get_nodes([]) == store.get_nodes([], where("doc_id", "==", "own")) == []
    assert store.get_nodes(filters=where("doc_id", "==", "own")) == nodes[:1]


def test_deleting_a_document_that_was_not_split(store: QuorateVectorStore) -> None:
    store.add([Document(id_=id, text=id, embedding=embed(id)) for id in "ab"])
    store.add([node("c")])
    store.delete("a")
    store.delete("c")
    assert ids(store.get_nodes()) == ["b", "c"]


def test_deleting(store: QuorateVectorStore, client: Client, name: str) -> None:
    store.add([node("a", "one"), node("b", "one"), node("c", "two"), node("d", "three")])
    client.upsert(name, [quorate.Document("e", {"year": 1})])
    assert {*search(store, "a", doc_ids=["two", "three"])} == {"c", "d"}
    store.delete("one")
    store.delete_nodes(["c", "missing"])
    store.delete_nodes([])
    assert store.get_nodes()[1:] == [TextNode(id_="e", metadata={"year": 1})]
    assert ids(store.get_nodes()) == ["d", "e"]
    store.clear()
    assert client.count(name) == 0


@pytest.mark.parametrize("operator", ["nin", "all"])
def test_an_empty_list_does_not_delete_everything(store: QuorateVectorStore, operator: str) -> None:
    store.add([node("a", year=1)])
    with pytest.raises(quorate.InvalidArgumentError, match="empty list"):
        store.delete_nodes(filters=where("year", operator, []))
    assert ids(store.get_nodes(filters=where("year", operator, []))) == ["a"]


def test_a_text_without_words_matches_nothing(store: QuorateVectorStore) -> None:
    store.add([node("a")])
    for text in "", "???":
        assert search(store, "a", query_str=text, mode="text_search") == {}


def test_hybrid_ranks_span_all_node_ids(store: QuorateVectorStore) -> None:
    nodes = [node(f"n{number} {'cat ' * (number % 7)}", year=1) for number in range(501)]
    # The best match is excluded, so an unrestricted search cannot answer the query.
    store.add([*nodes, node("cat " * 9)])
    for text in "cat", "???":
        options: dict[str, Any] = {"query_str": text, "mode": "hybrid", "alpha": 0.7}
        found = search(store, "cat", 10, node_ids=ids(nodes), **options)
        expected = search(store, "cat", 10, filters=where("year", "==", 1), **options)
        assert found == pytest.approx(expected)


def test_an_index_retrieves_text_nodes_next_to_index_nodes(store: QuorateVectorStore) -> None:
    nodes = [node("cat"), IndexNode(text="dog", index_id="other")]
    context = StorageContext.from_defaults(vector_store=store)
    index = VectorStoreIndex(
        nodes, storage_context=context, embed_model=Words(), store_nodes_override=True
    )
    assert [found.text for found in index.as_retriever().retrieve("cat")] == ["cat", "dog"]


def test_an_empty_embedding_is_rejected(store: QuorateVectorStore) -> None:
    # The first attempt must not create a collection without vectors.
    for _ in range(2):
        with pytest.raises(ValueError, match='"b" is empty'):
            store.add([TextNode(id_="b", text="b", embedding=[])])
        store.add([node("a")])
    assert ids(store.get_nodes()) == ["a"]


def test_text_and_hybrid_queries(store: QuorateVectorStore) -> None:
    store.add([node("cat", year=1), node("dog", year=2)])

    def find(mode: str, **options: Any) -> list[str]:
        return list(search(store, "cat", query_str="dog", mode=mode, **options))

    assert (
        find("default") == find("hybrid", alpha=1) == find("hybrid", alpha=0.999) == ["cat", "dog"]
    )
    assert find("hybrid") == find("hybrid", alpha=1e-9) == ["dog", "cat"]
    assert find("text_search") == find("sparse") == find("hybrid", alpha=0) == ["dog"]
    assert find("hybrid", hybrid_top_k=1) == ["dog"]
    assert find("hybrid", filters=where("year", "==", 1)) == ["cat"]
    assert search(store, "cat", query_str="cat", mode="hybrid")["cat"] == pytest.approx(1)


def test_an_index_updates_and_deletes_documents(store: QuorateVectorStore) -> None:
    documents = [Document(id_="a", text="cat"), Document(id_="b", text="dog")]
    context = StorageContext.from_defaults(vector_store=store)
    index = VectorStoreIndex.from_documents(documents, context, embed_model=Words(), use_async=True)
    index.update_ref_doc(Document(id_="a", text="bird"))
    retriever = index.as_retriever(vector_store_query_mode="hybrid", similarity_top_k=5)
    assert [found.text for found in retriever.retrieve("bird")] == ["bird", "dog"]
    asyncio.run(index.adelete_ref_doc("a"))
    assert [found.text for found in asyncio.run(retriever.aretrieve("bird"))] == ["dog"]


def test_asynchronous_methods_do_not_block_the_loop(store: QuorateVectorStore) -> None:
    async def run(call: Any) -> Any:
        ran = asyncio.Event()
        asyncio.get_running_loop().call_soon(ran.set)
        result = await call
        assert ran.is_set()
        return result

    nodes = [node("a", "one"), node("b"), node("c")]
    assert asyncio.run(run(store.async_add(nodes))) == ["a", "b", "c"]
    assert asyncio.run(run(store.aquery(VectorStoreQuery(embed("b"))))).ids == ["b"]
    asyncio.run(run(store.adelete("one")))
    asyncio.run(run(store.adelete_nodes(["b"])))
    assert ids(asyncio.run(run(store.aget_nodes()))) == ["c"]
    asyncio.run(run(store.aclear()))
    assert store.get_nodes() == []


def test_batches_and_id_lists_may_exceed_one_request(store: QuorateVectorStore) -> None:
    nodes = [node(f"n{number}", year=1) for number in range(1200)]
    store.add(nodes)
    best = list(search(store, "n0", 5000))
    assert (len(best), best[0]) == (1000, "n0")
    assert list(search(store, "n0", 5, node_ids=ids(nodes))) == best[:5]
    assert list(search(store, "n0", 5, node_ids=ids(nodes)[1:] * 2)) == best[1:6]
    store.delete_nodes(ids(nodes)[1:], where("year", "==", 1))
    assert ids(store.get_nodes()) == ["n0"]


def test_ordinary_inputs_are_accepted(store: QuorateVectorStore) -> None:
    cut = node("a", at=datetime(2024, 1, 1, tzinfo=UTC))
    cut.text = "cut \ud83d"
    store.add([cut])
    [found] = store.get_nodes(filters=where("at", "==", "2024-01-01T01:00+01:00"))
    assert (found.get_content(), cut.text) == ("cut \ufffd", "cut \ud83d")
    assert search(store, "a", 0) == {}


def test_misuse_is_rejected_and_changes_nothing(store: QuorateVectorStore) -> None:
    store.add([node("a")])
    mistakes: list[tuple[str, Callable[[], object]]] = [
        ("reserved for the text", lambda: store.add([node("b"), node("c", text=1)])),
        ("embedding not set", lambda: store.add([node("b"), TextNode(text="c")])),
        ("use clear", store.delete_nodes),
        ("use clear", lambda: store.delete_nodes(filters=MetadataFilters(filters=[]))),
        ("use IS_EMPTY", lambda: store.delete_nodes(filters=where("year", "=="))),
        ("a single value", lambda: store.delete_nodes(filters=where("year", "!=", [1]))),
        ("INSENSITIVE", lambda: store.get_nodes(None, where("a", "text_match_insensitive", "b"))),
        ("svm is not supported", lambda: search(store, "a", mode=VectorStoreQueryMode.SVM)),
        ("alpha must be", lambda: search(store, "a", mode="hybrid", alpha=2)),
        ("requires query_str", lambda: search(store, "a", mode="hybrid")),
        ("requires query_embedding", lambda: store.query(VectorStoreQuery())),
        ("'expr'", lambda: search(store, "a", kwargs={"expr": "year == 1"})),
        ("embedding_field", lambda: search(store, "a", embedding_field="title")),
        ("'namespace'", lambda: store.add([node("b")], namespace="other")),
        ("'namespace'", lambda: store.delete("source", namespace="other")),
        ("'namespace'", lambda: store.delete_nodes(["a"], namespace="other")),
    ]
    for message, mistake in mistakes:
        with pytest.raises((TypeError, ValueError, NotImplementedError), match=re.escape(message)):
            mistake()
    assert ids(store.get_nodes()) == ["a"]


@pytest.mark.parametrize("mode", ["default", "hybrid", "mmr"])
def test_sends_candidates(store: QuorateVectorStore, mode: str) -> None:
    store.add([node("cat")])
    assert [*search(store, "cat", mode=mode, query_str="cat", kwargs={"candidates": 50})] == ["cat"]
    with pytest.raises(ValueError, match="candidates must be"):
        search(store, "cat", mode=mode, query_str="cat", kwargs={"candidates": 10_001})


def test_converts_the_metadata_of_loaders(store: QuorateVectorStore) -> None:
    names = {"": [1], "$id": 2}
    index = VectorStoreIndex.from_vector_store(store, Words())
    index.insert(Document(text="cat", metadata=LOADED | names))
    for filters in (
        where("items.parent.$ref", "==", "#/body"),
        where("hash", "in", [LOADED["hash"]]),
        where("title", "==", LOADED["title"]),
        where("", "contains", 1),
        where("$id", ">", 1),
    ):
        [found] = store.get_nodes(filters=filters)
        assert found.metadata == STORED | names | {"hash": LOADED["hash"]}


def test_an_invalid_batch_is_not_written(
    store: QuorateVectorStore, client: Client, name: str
) -> None:
    nodes = [node("a")] * 1001 + [node("b", year=list(range(255)))]
    with pytest.raises(ValueError, match="index 1001 .* 257 values in indexed fields"):
        store.add(nodes)
    with pytest.raises(ValueError, match="index 1 "):
        asyncio.run(store.async_add(nodes[-2:]))
    assert client.get_collection(name) is None


def test_the_validator_rejects_a_batch_before_it_is_embedded(store: QuorateVectorStore) -> None:
    class Unused(Words):
        def _get_text_embedding(self, text: str) -> list[float]:
            raise AssertionError("the model was called")

    documents = [Document(text="cat"), Document(id_="b", text="dog", metadata={"x" * 257: 1})]
    steps = [SentenceSplitter(), pickle.loads(pickle.dumps(store.validator()))]
    with pytest.raises(ValueError, match="ID 'b'.* 257 bytes"):
        VectorStoreIndex.from_documents(documents, transformations=steps, embed_model=Unused())
    with pytest.raises(ValueError, match="257 bytes"):
        asyncio.run(IngestionPipeline(transformations=[*steps, Unused()]).arun(documents=documents))


def test_options_of_other_stores(client: Client, name: str) -> None:
    store = QuorateVectorStore(client, name, batch_size=20, enable_hybrid=True)
    store.add([node("cat", year=1, lang="en"), node("cat dog", year=2), node("dog", year=3)])

    def find(mode: str = "default", k: int = 3, **kwargs: Any) -> list[str]:
        return list(search(store, "cat", k, mode=mode, kwargs=kwargs))

    assert find(score_threshold=0.5) == find("mmr", similarity_cutoff=0.5) == ["cat", "cat dog"]
    assert find(where={"year": [2, 3]}, where_document={"$contains": "cat"}) == ["cat dog"]
    assert find(hnsw_ef_search=50) == find(exact=True) == ["cat", "cat dog", "dog"]
    assert find("mmr", 2, mmr_threshold=0) == ["cat", "dog"]
    assert find("mmr", 2, mmr_threshold=0, mmr_prefetch_factor=1) == ["cat", "cat dog"]
    hybrid: dict[str, Any] = {"mode": "hybrid", "query_str": "dog", "hybrid_top_k": 3}
    assert search(store, "cat", 1, sparse_top_k=1, **hybrid) == {"cat": 0.5, "dog": 0.5}
    result = store.query(VectorStoreQuery(filters=where("year", "<", 3), output_fields=["lang"]))
    assert [each.metadata for each in result.nodes or []] == [{"lang": "en"}]
    assert result.similarities is None


@pytest.mark.parametrize("split", [True, False])
def test_a_pipeline_skips_unchanged_documents(
    store: QuorateVectorStore, client: Client, name: str, split: bool
) -> None:
    def run(**texts: str) -> list[str]:
        pipeline = IngestionPipeline(
            transformations=[SentenceSplitter(), Words()] if split else [Words()],
            vector_store=store,
            docstore=QuorateDocumentStore(client, f"{name}/", vector_store=store),
            docstore_strategy=DocstoreStrategy.UPSERTS,
            disable_cache=True,
        )
        documents = [Document(id_=id, text=text, metadata=LOADED) for id, text in texts.items()]
        return [each.get_content() for each in pipeline.run(documents=documents)]

    assert run(a="cat", b="dog") == ["cat", "dog"]
    assert run(a="cat", b="bird") == ["bird"]
    assert sorted(each.get_content() for each in store.get_nodes()) == ["bird", "cat"]


def test_the_document_store_returns_nodes_unchanged(client: Client, name: str) -> None:
    nodes = [node("a", year=1), Document(id_="b", text="dog"), IndexNode(id_="c", index_id="i")]
    asyncio.run(QuorateDocumentStore(client, f"{name}/").async_add_documents(nodes))
    docstore = QuorateDocumentStore(client, f"{name}/")
    assert docstore.docs == {each.node_id: each for each in nodes}
    assert docstore.get_document_hash("b") == nodes[1].hash
    asyncio.run(docstore.adelete_ref_doc("source"))
    assert [*docstore.docs] == ["b", "c"]


def test_the_key_value_store(client: Client, name: str, rng: random.Random) -> None:
    store = QuorateKVStore(client, f"{name}/")
    values = {str(number): {"text": ""} for number in range(600)}
    values |= {f"large{size}": {"text": "x" * size * 100_000} for size in (7, 8, 9, 20)}
    store.put_all([("0", {"replaced": True}), *values.items()], "a")
    asyncio.run(store.aput("c", {}, "a:b"))
    with pytest.raises(ValueError, match="store_doc_text=False"):
        store.put_all([("new", {}), ("random", {"data": rng.randbytes(1_100_000)})], "a")
    assert asyncio.run(store.aget_all("a")) == values
    assert (store.get("c", "a:b"), store.get("b:c", "a")) == ({}, None)
    assert [store.delete("0", "a"), store.delete("0", "a")] == [True, False]


def test_small_values_can_replace_many_large_ones(client: Client, name: str) -> None:
    store = QuorateKVStore(client, f"{name}/")
    keys = "abcdefghij"
    store.put_all([(key, {"text": "x" * 1_000_000}) for key in keys])
    store.put_all([(key, {}) for key in keys])
    assert store.get_all() == {key: {} for key in keys}


def test_a_batch_that_may_have_been_applied_is_not_split(monkeypatch: pytest.MonkeyPatch) -> None:
    transaction = Mock(side_effect=quorate.TooLargeError("", outcome=quorate.Outcome.UNKNOWN))
    monkeypatch.setattr(Client, "transaction", transaction)
    with Client("http://unused:7402") as client, pytest.raises(quorate.TooLargeError):
        QuorateKVStore(client, "p/").put_all([("a", {}), ("b", {})])
    assert transaction.call_count == 1


@pytest.mark.parametrize(("pairs", "split"), [(501, False), (2, True)])
def test_a_partial_put_has_an_unknown_outcome(
    monkeypatch: pytest.MonkeyPatch, pairs: int, split: bool
) -> None:
    steps = [*[quorate.TooLargeError("")] * split, None, quorate.UnavailableError("")]
    monkeypatch.setattr(Client, "transaction", Mock(side_effect=steps))
    with Client("http://unused:7402") as client, pytest.raises(quorate.UnavailableError) as failure:
        QuorateKVStore(client, "p/").put_all([(str(key), {}) for key in range(pairs)])
    assert failure.value.outcome is quorate.Outcome.UNKNOWN


def test_a_partial_delete_has_an_unknown_outcome(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Client, "get_collection", Mock(return_value=None))
    monkeypatch.setattr(Client, "delete_where", Mock(side_effect=[1, quorate.UnavailableError("")]))
    with Client("http://unused:7402") as client, pytest.raises(quorate.UnavailableError) as failure:
        QuorateVectorStore(client, "nodes").delete("a")
    assert failure.value.outcome is quorate.Outcome.UNKNOWN


def test_a_language_enables_stemming(client: Client, name: str) -> None:
    store = QuorateVectorStore(client, name, language="english")
    store.add([node("cats")])
    assert [*search(store, "cat", query_str="cat", mode="text_search")] == ["cats"]


def test_a_store_follows_the_switch_of_an_alias(client: Client, name: str) -> None:
    first = QuorateVectorStore(client, f"{name}-1")
    first.add([node("first")])
    QuorateVectorStore(client, f"{name}-2").add([node("second")])
    client.set_alias(name, f"{name}-1")
    store = QuorateVectorStore(client, name, indexes=["year"])
    assert list(search(store, "first")) == ["first"]

    client.set_alias(name, f"{name}-2")
    store.add([node("new")])
    assert list(search(store, "new")) == ["new", "second"]
    assert list(search(first, "new")) == ["first"]
