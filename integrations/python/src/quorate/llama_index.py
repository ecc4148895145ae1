"""A vector store for LlamaIndex. It requires the extra `quorate[llama-index]`."""

from asyncio import to_thread
from collections.abc import Iterator, Sequence
from typing import Any

from llama_index.core.bridge.pydantic import PrivateAttr
from llama_index.core.indices.query.embedding_utils import get_top_k_mmr_embeddings
from llama_index.core.schema import BaseNode, MetadataMode, TextNode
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
from ._values import strings
from ._vector_store import TextCollection, fuse, well_formed
from .client import Client
from .models import Document, Hit

__all__ = ["QuorateVectorStore"]

# A filter cannot test a document's ID, so this field repeats it.
_NODE_ID = "_node_id"
_REF_DOC_ID = "ref_doc_id"
# Half of the values that a filter may have, which leaves the rest for the caller's conditions.
_IDS_PER_FILTER = 500
# The number of hits of each ranking that the server merges in a hybrid search, at least.
_HYBRID_DEPTH = 100


class QuorateVectorStore(BasePydanticVectorStore):
    """Stores LlamaIndex nodes in a collection, which the first write creates. Thread-safe.

    Adding an existing ID replaces its node. A large batch is written in several requests, and is
    not atomic. A failed request raises `QuorateError`. The asynchronous methods call the client in
    the event loop's default executor.

    Args:
        client: The client, whose timeout, consistency level and write concern apply.
        collection: The name of the collection.
        indexes: The metadata keys to index for faster filters, also in an existing collection.
        text_field: The field that stores the text. No node may use it as a metadata key.
        full_text: Whether a new collection gets the index that text and hybrid queries need.

    Raises:
        ValueError: The collection exists, but does not have vectors and the cosine metric.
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
    ) -> None:
        super().__init__(stores_text=True)
        indexes = [_NODE_ID, _REF_DOC_ID, *strings("indexes", indexes)]
        self._collection = TextCollection(client, collection, text_field, indexes, full_text)

    @classmethod
    def class_name(cls) -> str:
        return "QuorateVectorStore"

    @property
    def client(self) -> Client:
        return self._collection.client

    def add(self, nodes: Sequence[BaseNode], **kwargs: Any) -> list[str]:
        return self._collection.upsert([self._to_document(node) for node in nodes])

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
        self._collection.delete_where({_REF_DOC_ID: {"$eq": ref_doc_id}})

    def delete_nodes(
        self,
        node_ids: list[str] | None = None,
        filters: MetadataFilters | None = None,
        **delete_kwargs: Any,
    ) -> None:
        """Deletes the nodes that meet both restrictions, at least one of which is required."""
        if filter := convert(filters):
            for part in _restrict(filter, node_ids):
                self._collection.delete_where(part)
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

        - `default`: The cosine similarity.
        - `text_search` and `sparse`: The BM25 score.
        - `hybrid`: A score from 0 to 1 that is derived from the ranks in both searches. `alpha`
          ranges from 0 (only the text, with its BM25 score) to 1 (only the vector, with its cosine
          similarity), and is 0.5 by default.
        - `mmr`: The marginal relevance. `kwargs` may contain `mmr_threshold`, and the number of
          nodes to choose from as `mmr_prefetch_k`, by default four times `similarity_top_k`.

        `kwargs` may also contain `candidates`, the size of the candidate list (HNSW's ef). The
        default is the collection's.
        """
        hits = self._find(query, **kwargs)
        return VectorStoreQueryResult(
            nodes=[self._to_node(hit.document) for hit in hits],
            similarities=[hit.score for hit in hits],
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

    def _find(
        self,
        query: VectorStoreQuery,
        mmr_threshold: float | None = None,
        mmr_prefetch_k: int | None = None,
        candidates: int | None = None,
    ) -> list[Hit]:
        limit = query.similarity_top_k
        match VectorStoreQueryMode(query.mode):
            case VectorStoreQueryMode.DEFAULT:
                return self._search(query, limit, candidates, alpha=1)
            case VectorStoreQueryMode.TEXT_SEARCH | VectorStoreQueryMode.SPARSE:
                return self._search(query, query.sparse_top_k or limit, candidates, alpha=0)
            case VectorStoreQueryMode.HYBRID:
                alpha = 0.5 if query.alpha is None else query.alpha
                return self._search(query, query.hybrid_top_k or limit, candidates, alpha)
            case VectorStoreQueryMode.MMR:
                depth = mmr_prefetch_k or 4 * limit
                hits = self._search(query, depth, candidates, alpha=1, vectors=True)
                scores, chosen = get_top_k_mmr_embeddings(
                    query.query_embedding or [],
                    [list(hit.document.vector or ()) for hit in hits],
                    similarity_top_k=limit,
                    mmr_threshold=query.mmr_threshold or mmr_threshold,
                )
                pairs = zip(chosen, scores, strict=True)
                return [Hit(hits[index].document, float(score)) for index, score in pairs]
            case mode:
                raise NotImplementedError(f"the query mode {mode.value} is not supported")

    def _search(
        self,
        query: VectorStoreQuery,
        limit: int,
        candidates: int | None,
        alpha: float,
        vectors: bool = False,
    ) -> list[Hit]:
        if not 0 <= alpha <= 1:
            raise ValueError(f"alpha must be 0 to 1; found {alpha}")
        vector = query.query_embedding if alpha > 0 else None
        text = query.query_str if alpha < 1 else None
        if alpha > 0 and vector is None:
            raise ValueError("this query mode requires query_embedding")
        if alpha < 1 and text is None:
            raise ValueError("this query mode requires query_str")
        text_weight = (1 - alpha) / alpha if 0 < alpha < 1 else 1

        def search(filter: Filter) -> list[Hit]:
            return self._collection.search(
                vector, text, limit, filter, text_weight, vectors, candidates
            )

        filter = convert(query.filters)
        if query.doc_ids:
            filter[_REF_DOC_ID] = {"$in": query.doc_ids}
        # A retriever passes the IDs in its index's docstore, which are usually none or all of them.
        if not query.node_ids:
            return search(filter)
        if len(query.node_ids) > _IDS_PER_FILTER:
            hits = search(filter)
            if {hit.document.id for hit in hits} <= set(query.node_ids):
                return hits
        if len(query.node_ids) > _IDS_PER_FILTER and 0 < alpha < 1:
            # Similarities and BM25 scores are comparable between searches, but ranks are not.
            depth = max(limit, _HYBRID_DEPTH)
            by_vector = self._search(query, depth, candidates, alpha=1)
            hits = fuse(by_vector, self._search(query, depth, candidates, alpha=0), text_weight)
        else:
            hits = [hit for part in _restrict(filter, query.node_ids) for hit in search(part)]
        return sorted(hits, key=lambda hit: (-hit.score, hit.document.id))[:limit]

    def _to_document(self, node: BaseNode) -> Document:
        original = node.get_content(MetadataMode.NONE)
        if (text := well_formed(original)) != original:
            node = node.model_copy()
            node.set_content(text)
        fields = node_to_metadata_dict(node, remove_text=True)
        # LlamaIndex overwrites these keys with ref_doc_id, so filters would miss their values.
        fields |= {key: node.metadata[key] for key in {"doc_id", "document_id"} & {*node.metadata}}
        fields |= filter_fields(fields) | {_NODE_ID: node.node_id}
        fields = self._collection.to_fields(text, fields)
        return Document(node.node_id, fields, node.get_embedding())

    def _to_node(self, document: Document) -> BaseNode:
        text, fields = self._collection.from_fields(document)
        if "_node_content" in fields:
            node = metadata_dict_to_node(fields, text or None)
        else:
            node = TextNode(id_=document.id, text=text, extra_info=fields)
        node.embedding = None if document.vector is None else list(document.vector)
        return node


def _restrict(filter: Filter, node_ids: list[str] | None) -> Iterator[Filter]:
    """Yields filters that together match those of the nodes that match `filter`, each once."""
    if node_ids is None:
        yield filter
        return
    ids = list(dict.fromkeys(strings("node_ids", node_ids)))
    for start in range(0, len(ids), _IDS_PER_FILTER):
        yield {**filter, _NODE_ID: {"$in": ids[start : start + _IDS_PER_FILTER]}}
