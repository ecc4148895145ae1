"""Vector and document stores for LlamaIndex. They require the extra `quorate[llama-index]`."""

import sys
from asyncio import to_thread
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from llama_index.core.bridge.pydantic import PrivateAttr
from llama_index.core.indices.query.embedding_utils import get_top_k_mmr_embeddings
from llama_index.core.schema import (
    BaseNode,
    MetadataMode,
    RelatedNodeInfo,
    TextNode,
    TransformComponent,
)
from llama_index.core.storage.docstore.keyval_docstore import KVDocumentStore
from llama_index.core.vector_stores.types import (
    BasePydanticVectorStore,
    MetadataFilters,
    VectorStoreQuery,
    VectorStoreQueryMode,
    VectorStoreQueryResult,
)
from llama_index.core.vector_stores.utils import metadata_dict_to_node, node_to_metadata_dict

from ._documents import Filter
from ._llama_index_filters import convert, filter_fields
from ._llama_index_kv import QuorateKVStore
from ._metadata import to_json, well_formed
from ._schema import Schema, in_batch
from ._store_options import all_of, options, to_filter
from ._values import strings
from ._vector_store import MAX_HITS, TextCollection, at_least, fuse, text_weight_of
from .client import Client
from .models import Document, Hit

__all__ = ["QuorateDocumentStore", "QuorateKVStore", "QuorateVectorStore"]

# A filter cannot test a document's ID, so this field repeats it.
_NODE_ID = "_node_id"
_REF_DOC_ID = "ref_doc_id"
# Half of the values that a filter may have, which leaves the rest for the caller's conditions.
_IDS_PER_FILTER = 500
# The number of hits of each ranking that the server merges in a hybrid search, at least.
_HYBRID_DEPTH = 100
# The options with which other stores write to a part of a collection.
_PARTITIONS = ("milvus_partition_name", "namespace", "partition_name", "shard_identifier", "tenant")


@dataclass(frozen=True)
class _Search:
    """The keyword arguments of `QuorateVectorStore.query`."""

    filter: Filter | None = None
    where_document: Filter | None = None
    score_threshold: float | None = None
    candidates: int | None = None
    exact: bool = False
    mmr_threshold: float = 0.5
    mmr_prefetch_k: int | None = None
    mmr_prefetch_factor: float | None = None


class QuorateVectorStore(BasePydanticVectorStore):
    """Stores LlamaIndex nodes in a collection, which the first write creates. Thread-safe.

    Adding an existing ID replaces its node. Metadata is converted to JSON, and an invalid node
    raises `ValueError` or `TypeError` before any node is written. A large batch is written in
    several requests, and is not atomic. A failed request raises `QuorateError`. The asynchronous
    methods call the client in the event loop's default executor.

    Args:
        client: The client, whose timeout, consistency level and write concern apply.
        collection: The name of the collection.
        indexes: The metadata keys to index for faster filters, also in an existing collection.
        text_field: The field that stores the text. No node may use it as a metadata key.
        full_text: Whether a new collection gets the index that text and hybrid queries need.
        language: The language of that index, such as "english". The default is language-neutral.

    Raises:
        ValueError: The collection exists, but lacks vectors, the cosine metric or `language`.
    """

    _collection: TextCollection = PrivateAttr()

    def __init__(
        self,
        client: Client,
        collection: str,
        *,
        indexes: Sequence[str] = (),
        text_field: str = "text",
        full_text: bool = True,
        language: str | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(stores_text=True)
        options(kwargs, [], ignored=["batch_size", "enable_hybrid", "hybrid_search"])
        indexes = [_NODE_ID, _REF_DOC_ID, *strings("indexes", indexes)]
        self._collection = TextCollection(
            client, collection, text_field, indexes, full_text, language
        )

    @classmethod
    def class_name(cls) -> str:
        return "QuorateVectorStore"

    @property
    def client(self) -> Client:
        return self._collection.client

    def add(self, nodes: Sequence[BaseNode], **kwargs: Any) -> list[str]:
        # An index also passes on the arguments that are meant for its other components.
        options({name: kwargs.get(name) for name in _PARTITIONS}, [])
        schema = self._collection.schema()
        documents = []
        for position, node in enumerate(nodes):
            with in_batch(position, node.node_id):
                documents.append(replace(_to_document(schema, node), vector=node.get_embedding()))
        return self._collection.upsert(schema, documents)

    def validator(self) -> TransformComponent:
        """Returns a transformation that rejects the nodes that `add` would reject.

        LlamaIndex embeds nodes before the store sees them, 2,048 at a time. To fail earlier, put
        this transformation after the splitter, and before a pipeline's embedding model.
        """
        return _Validator(settings=self._collection.schema())

    def get_nodes(
        self, node_ids: list[str] | None = None, filters: MetadataFilters | None = None
    ) -> list[BaseNode]:
        """Returns the nodes that meet both restrictions, with their embeddings."""
        filter = convert(filters)
        if node_ids is not None and not filter:
            found = self._collection.get(node_ids)
        else:
            parts = _restrict(filter, node_ids)
            found = [document for part in parts for document in self._collection.query(part)]
        return [self._to_node(document) for document in found]

    def delete(self, ref_doc_id: str, **delete_kwargs: Any) -> None:
        """Deletes the nodes of a source document."""
        options(delete_kwargs, [])
        self._collection.delete_where(*_source_filters(ref_doc_id))

    def delete_nodes(
        self,
        node_ids: list[str] | None = None,
        filters: MetadataFilters | None = None,
        **delete_kwargs: Any,
    ) -> None:
        """Deletes the nodes that meet both restrictions, at least one of which is required."""
        options(delete_kwargs, [])
        if filter := convert(filters):
            self._collection.delete_where(*_restrict(filter, node_ids))
        elif node_ids is not None:
            self._collection.delete(node_ids)
        else:
            raise ValueError("specify node_ids or filters; to delete all nodes, use clear")

    def clear(self) -> None:
        """Deletes all documents, and keeps the collection."""
        self._collection.clear()

    def query(self, query: VectorStoreQuery, **kwargs: Any) -> VectorStoreQueryResult:
        """Returns at most 1,000 nodes, best first.

        The mode determines the similarities:

        - `default`: The cosine similarity. A query with only filters has no similarities.
        - `text_search` and `sparse`: The BM25 score.
        - `hybrid`: A score from 0 to 1 that is derived from the ranks in both searches. `alpha`
          ranges from 0 (only the text, with its BM25 score) to 1 (only the vector, with its cosine
          similarity), and is 0.5 by default. With `sparse_top_k`, only that many text matches are
          merged with the `similarity_top_k` nearest nodes.
        - `mmr`: The marginal relevance. `kwargs` may contain `mmr_threshold`, and the number of
          nodes to choose from as `mmr_prefetch_k`, or as `mmr_prefetch_factor` (by default 4) times
          `similarity_top_k`.

        `kwargs` may also contain:

        - `filter`: A Quorate filter that applies in addition to the query's.
        - `where_document`: A filter on the text, such as {"$contains": "backup"}.
        - `score_threshold`: The lowest similarity, or for `mmr`, the lowest cosine similarity.
        - `candidates`: The size of the candidate list (HNSW's ef). The default is the collection's.
        - `exact`: Whether to compare all vectors instead of using the approximate index.
        """
        search = _Search(**options(kwargs, vars(_Search())))
        if query.embedding_field not in (None, "embedding"):
            raise ValueError("embedding_field is not supported, because a node has only one vector")
        filter = self._filter(query, search)
        unranked = (
            query.mode == VectorStoreQueryMode.DEFAULT
            and query.query_embedding is None
            and not query.query_str
            and search.score_threshold is None
            and bool(filter or query.node_ids)
        )
        hits = self._list(query, filter) if unranked else self._find(query, search)
        nodes = [self._to_node(hit.document) for hit in hits]
        if (keys := query.output_fields) and "*" not in keys:
            for node in nodes:
                node.metadata = {key: node.metadata[key] for key in keys if key in node.metadata}
        return VectorStoreQueryResult(
            nodes=nodes,
            similarities=None if unranked else [hit.score for hit in hits],
            ids=[hit.document.id for hit in hits],
        )

    async def async_add(self, nodes: Sequence[BaseNode], **kwargs: Any) -> list[str]:
        return await to_thread(self.add, nodes, **kwargs)

    async def aget_nodes(
        self, node_ids: list[str] | None = None, filters: MetadataFilters | None = None
    ) -> list[BaseNode]:
        return await to_thread(self.get_nodes, node_ids, filters)

    async def adelete(self, ref_doc_id: str, **delete_kwargs: Any) -> None:
        await to_thread(self.delete, ref_doc_id, **delete_kwargs)

    async def adelete_nodes(
        self,
        node_ids: list[str] | None = None,
        filters: MetadataFilters | None = None,
        **delete_kwargs: Any,
    ) -> None:
        await to_thread(self.delete_nodes, node_ids, filters, **delete_kwargs)

    async def aclear(self) -> None:
        await to_thread(self.clear)

    async def aquery(self, query: VectorStoreQuery, **kwargs: Any) -> VectorStoreQueryResult:
        return await to_thread(self.query, query, **kwargs)

    def _has_nodes(self, ref_doc_id: str) -> bool:
        return any(self._collection.query(each, limit=1) for each in _source_filters(ref_doc_id))

    def _filter(self, query: VectorStoreQuery, search: _Search) -> Filter:
        return all_of(
            convert(query.filters),
            to_filter(self._collection.text_field, search.filter, search.where_document),
            {_REF_DOC_ID: {"$in": query.doc_ids}} if query.doc_ids else {},
        )

    def _list(self, query: VectorStoreQuery, filter: Filter) -> list[Hit]:
        limit = min(query.similarity_top_k, MAX_HITS)
        found: list[Document] = []
        for part in _restrict(filter, query.node_ids or None):
            found += self._collection.query(part, limit - len(found))
        return [Hit(document, 0) for document in found]

    def _find(self, query: VectorStoreQuery, search: _Search) -> list[Hit]:
        limit = query.similarity_top_k
        match VectorStoreQueryMode(query.mode):
            case VectorStoreQueryMode.DEFAULT:
                hits = self._search(query, limit, search, alpha=1)
            case VectorStoreQueryMode.TEXT_SEARCH | VectorStoreQueryMode.SPARSE:
                hits = self._search(query, query.sparse_top_k or limit, search, alpha=0)
            case VectorStoreQueryMode.HYBRID:
                hits = self._hybrid(query, search)
            case VectorStoreQueryMode.MMR:
                return self._mmr(query, search)
            case mode:
                raise NotImplementedError(f"the query mode {mode.value} is not supported")
        return at_least(search.score_threshold, hits)

    def _hybrid(self, query: VectorStoreQuery, search: _Search) -> list[Hit]:
        alpha = 0.5 if query.alpha is None else query.alpha
        text_weight = text_weight_of(alpha)
        limit = min(query.hybrid_top_k or query.similarity_top_k, MAX_HITS)
        if query.sparse_top_k is None or alpha == 1:
            return self._search(query, limit, search, alpha)
        by_text = self._search(query, query.sparse_top_k, search, alpha=0)
        if alpha == 0:
            return by_text[:limit]
        by_vector = self._search(query, query.similarity_top_k, search, alpha=1)
        return _best(fuse(by_vector, by_text, text_weight), limit)

    def _mmr(self, query: VectorStoreQuery, search: _Search) -> list[Hit]:
        if search.mmr_prefetch_k is not None and search.mmr_prefetch_factor is not None:
            raise ValueError("specify either mmr_prefetch_k or mmr_prefetch_factor")
        limit = query.similarity_top_k
        depth = search.mmr_prefetch_k or int((search.mmr_prefetch_factor or 4) * limit)
        hits = self._search(query, max(depth, limit), search, alpha=1, vectors=True)
        hits = at_least(search.score_threshold, hits)
        threshold = search.mmr_threshold if query.mmr_threshold is None else query.mmr_threshold
        scores, chosen = get_top_k_mmr_embeddings(
            query.query_embedding or [],
            [list(hit.document.vector or ()) for hit in hits],
            similarity_top_k=limit,
            # LlamaIndex would replace 0 with its default.
            mmr_threshold=threshold or sys.float_info.epsilon,
        )
        pairs = zip(chosen, scores, strict=True)
        return [Hit(hits[index].document, float(score)) for index, score in pairs][:limit]

    def _search(
        self,
        query: VectorStoreQuery,
        limit: int,
        search: _Search,
        alpha: float,
        vectors: bool = False,
    ) -> list[Hit]:
        vector = query.query_embedding if alpha > 0 else None
        text = query.query_str if alpha < 1 else None
        if alpha > 0 and vector is None:
            raise ValueError("this query mode requires query_embedding")
        if alpha < 1 and text is None:
            raise ValueError("this query mode requires query_str")
        text_weight = text_weight_of(alpha) if 0 < alpha < 1 else 1
        candidates, exact = (search.candidates, search.exact) if alpha > 0 else (None, False)

        def find(filter: Filter) -> list[Hit]:
            return self._collection.search(
                vector, text, limit, filter, text_weight, vectors, candidates, exact
            )

        filter = self._filter(query, search)
        # A retriever passes the IDs in its index's docstore, which are usually none or all of them.
        if not query.node_ids:
            return find(filter)
        if len(query.node_ids) > _IDS_PER_FILTER:
            hits = find(filter)
            if {hit.document.id for hit in hits} <= set(query.node_ids):
                return hits
        if len(query.node_ids) > _IDS_PER_FILTER and 0 < alpha < 1:
            # Similarities and BM25 scores are comparable between searches, but ranks are not.
            depth = max(limit, _HYBRID_DEPTH)
            by_vector = self._search(query, depth, search, alpha=1)
            hits = fuse(by_vector, self._search(query, depth, search, alpha=0), text_weight)
        else:
            hits = [hit for part in _restrict(filter, query.node_ids) for hit in find(part)]
        return _best(hits, limit)

    def _to_node(self, document: Document) -> BaseNode:
        text, fields = self._collection.from_fields(document)
        if "_node_content" in fields:
            node = metadata_dict_to_node(fields, text or None)
        else:
            node = TextNode(id_=document.id, text=text, extra_info=fields)
        node.embedding = None if document.vector is None else list(document.vector)
        return node


class QuorateDocumentStore(KVDocumentStore):
    """Stores the hashes of source documents in keys, so that any process can refresh an index.

    It also stores the nodes and documents that LlamaIndex adds to it. Do not refresh the same
    document from two threads or processes at once.

    Args:
        client: The client, whose timeout, consistency level and write concern apply.
        prefix: The prefix of all keys, on which the user needs read and write permission.
        vector_store: The store that has the documents' nodes. With it, a refresh also restores a
            deleted document, and replaces the nodes of a document whose hash was never stored.
    """

    def __init__(
        self, client: Client, prefix: str, *, vector_store: QuorateVectorStore | None = None
    ) -> None:
        super().__init__(QuorateKVStore(client, prefix))
        self._vector_store = vector_store

    def get_document_hash(self, doc_id: str) -> str | None:
        """Returns None if a refresh must insert a document, and "unknown" if it must replace it."""
        stored = super().get_document_hash(doc_id)
        if self._vector_store is None:
            return stored
        # LlamaIndex keeps the hash when it deletes the nodes. A refresh stores it after adding
        # them, but from_documents stores it first, so a partial load by that method goes unnoticed.
        return (stored or "unknown") if self._vector_store._has_nodes(doc_id) else None

    async def aget_document_hash(self, doc_id: str) -> str | None:
        return await to_thread(self.get_document_hash, doc_id)


class _Validator(TransformComponent):
    """Has no client, so that a pipeline can send it to its worker processes."""

    settings: Schema

    def __call__(self, nodes: Sequence[BaseNode], **kwargs: Any) -> Sequence[BaseNode]:
        for position, node in enumerate(nodes):
            with in_batch(position, node.ref_doc_id or node.node_id):
                _to_document(self.settings, node)
        return nodes

    async def acall(self, nodes: Sequence[BaseNode], **kwargs: Any) -> Sequence[BaseNode]:
        return await to_thread(self, nodes)


def _to_document(schema: Schema, node: BaseNode) -> Document:
    """Returns a valid document without a vector, and leaves the node unchanged."""

    def converted(related: RelatedNodeInfo) -> RelatedNodeInfo:
        return related.model_copy(update={"metadata": to_json(related.metadata)})

    node = node.model_copy(update={"metadata": to_json(node.metadata), "embedding": None})
    node.relationships = {
        kind: [*map(converted, related)] if isinstance(related, list) else converted(related)
        for kind, related in node.relationships.items()
    }
    original = node.get_content(MetadataMode.NONE)
    if (text := well_formed(original)) != original:
        node.set_content(text)
    if (source := node.ref_doc_id) and well_formed(source) != source:
        raise ValueError(f"the source document's ID {source!r} has an unpaired surrogate")
    fields = node_to_metadata_dict(node, remove_text=True)
    # LlamaIndex overwrites these keys with ref_doc_id, so filters would miss their values.
    fields |= {key: node.metadata[key] for key in {"doc_id", "document_id"} & {*node.metadata}}
    fields |= filter_fields(fields) | {_NODE_ID: node.node_id}
    return schema.document(node.node_id, text, fields)


def _source_filters(ref_doc_id: str) -> Iterator[Filter]:
    """Yields filters that together match the nodes of a source document."""
    yield {_REF_DOC_ID: {"$eq": ref_doc_id}}
    # A pipeline without a splitter stores the source document itself.
    yield {_NODE_ID: {"$eq": ref_doc_id}, _REF_DOC_ID: "None"}


def _best(hits: list[Hit], limit: int) -> list[Hit]:
    return sorted(hits, key=lambda hit: (-hit.score, hit.document.id))[:limit]


def _restrict(filter: Filter, node_ids: list[str] | None) -> Iterator[Filter]:
    """Yields filters that together match those of the nodes that match `filter`, each once."""
    if node_ids is None:
        yield filter
        return
    ids = list(dict.fromkeys(strings("node_ids", node_ids)))
    for start in range(0, len(ids), _IDS_PER_FILTER):
        yield all_of(filter, {_NODE_ID: {"$in": ids[start : start + _IDS_PER_FILTER]}})
