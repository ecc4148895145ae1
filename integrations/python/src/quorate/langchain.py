"""A vector store for LangChain. It requires the extra `quorate[langchain]`."""

import uuid
from asyncio import to_thread
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain
from typing import Any, Self

import numpy
from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_core.vectorstores import VectorStore
from langchain_core.vectorstores.utils import maximal_marginal_relevance

from . import models
from ._documents import Filter
from ._metadata import well_formed
from ._schema import Schema, in_batch
from ._store_options import options, to_filter
from ._values import check_iterable, document_id, integer, strings
from ._vector_store import TextCollection, at_least, fuse, text_weight_of
from .client import Client

__all__ = ["QuorateVectorStore"]

# These options of other stores and of retrievers do not change what is written or found.
_IGNORED_IN_WRITES = ("async_req", "current_time", "refresh_indices", "show_progress", "wait")
_IGNORED_IN_SEARCHES = ("fetch_k", "lambda_mult", "verbose")


@dataclass
class _Search:
    """The keyword arguments of a search, which `QuorateVectorStore` describes."""

    query: str | None = None
    filter: Filter | None = None
    where_document: Filter | None = None
    score_threshold: float | None = None
    offset: int = 0
    hybrid: bool = False
    text_weight: float = 1
    alpha: float | None = None
    candidates: int | None = None
    exact: bool = False

    @classmethod
    def parse(cls, kwargs: Mapping[str, Any]) -> Self:
        given = options(kwargs, vars(cls()), _IGNORED_IN_SEARCHES)
        search = cls(**given)
        if integer("offset", search.offset) < 0:
            raise ValueError(f"offset must not be negative; found {search.offset}")
        if search.alpha is not None:
            if "text_weight" in given:
                raise ValueError("specify either alpha or text_weight")
            search.text_weight = text_weight_of(search.alpha)
        weighted = "alpha" in given or "text_weight" in given
        search.hybrid = given.get("hybrid", weighted) and search.text_weight != 0
        return search


@dataclass(frozen=True)
class _Batch:
    """Valid documents without vectors, and their texts for each call of the embedding model."""

    schema: Schema
    documents: list[models.Document]
    texts: list[list[str]]


class QuorateVectorStore(VectorStore):
    """Stores LangChain documents in a collection, which the first write creates. Thread-safe.

    Adding an existing ID replaces its document. Metadata is converted to JSON, and an invalid
    document raises `ValueError` or `TypeError` before any text is embedded. `batch_size` limits the
    texts per call of the embedding model. A large batch is written in several requests, and is not
    atomic. A failed request raises `QuorateError`. The asynchronous methods await the embedding
    model, and call the client in the event loop's default executor.

    A search returns at most 1,000 documents, and accepts these keyword arguments:

    - `filter`: A Quorate filter on the metadata, such as {"year": {"$gte": 2020}}.
    - `where_document`: A filter on the text, such as {"$contains": "backup"}.
    - `score_threshold`: The lowest score, or the lowest relevance score in a search that has them.
    - `offset`: The number of results to skip. They count toward the 1,000.
    - `hybrid`: Whether to combine the vector search with a full-text search for the query.
    - `text_weight`: The weight of the full-text ranking in a hybrid search. The default is 1.
    - `alpha`: The share of the vector ranking, 0 to 1. Like `text_weight`, it implies `hybrid`.
    - `exact`: Whether to compare all vectors instead of using the approximate index.
    - `candidates`: The size of the candidate list (HNSW's ef). The default is the collection's.

    A score is the cosine similarity, and a relevance score is `(cosine + 1) / 2`. In a hybrid
    search, both are derived from the ranks, and range from 0 to 1.

    Args:
        client: The client, whose timeout, consistency level and write concern apply.
        collection: The name of the collection.
        embedding: The model that embeds documents and queries.
        indexes: The metadata keys to index for faster filters, also in an existing collection.
        text_field: The field that stores the text. No document may use it as a metadata key.
        full_text: Whether a new collection gets the full-text index that hybrid searches need.
        language: The language of that index, such as "english". The default is language-neutral.

    Raises:
        ValueError: The collection exists, but lacks vectors, the cosine metric or `language`.
    """

    def __init__(
        self,
        client: Client,
        collection: str,
        embedding: Embeddings,
        *,
        indexes: Sequence[str] = (),
        text_field: str = "text",
        full_text: bool = True,
        language: str | None = None,
    ) -> None:
        self._collection = TextCollection(
            client, collection, text_field, indexes, full_text, language
        )
        self._embedding = embedding

    @property
    def embeddings(self) -> Embeddings:
        return self._embedding

    @classmethod
    def from_texts(
        cls,
        texts: list[str],
        embedding: Embeddings,
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        batch_size: int | None = None,
        **kwargs: Any,
    ) -> Self:
        """Creates a store and adds texts. `kwargs` must contain `client` and `collection`."""
        store = cls(embedding=embedding, **kwargs)
        store.add_texts(texts, metadatas, ids=ids, batch_size=batch_size)
        return store

    @classmethod
    async def afrom_texts(
        cls,
        texts: list[str],
        embedding: Embeddings,
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        batch_size: int | None = None,
        **kwargs: Any,
    ) -> Self:
        store = await to_thread(cls, embedding=embedding, **kwargs)
        await store.aadd_texts(texts, metadatas, ids=ids, batch_size=batch_size)
        return store

    def add_texts(
        self,
        texts: Iterable[str],
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        **kwargs: Any,
    ) -> list[str]:
        batch = self._prepare(texts, metadatas, ids, kwargs)
        return self._upsert(batch, [self._embedding.embed_documents(each) for each in batch.texts])

    async def aadd_texts(
        self,
        texts: Iterable[str],
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        **kwargs: Any,
    ) -> list[str]:
        # An iterator may be tied to the caller's thread, as a SQLite cursor is.
        batch = await to_thread(self._prepare, strings("texts", texts), metadatas, ids, kwargs)
        vectors = [await self._embedding.aembed_documents(each) for each in batch.texts]
        return await to_thread(self._upsert, batch, vectors)

    def _prepare(
        self,
        texts: Iterable[str],
        metadatas: Iterable[Mapping[str, Any]] | None,
        ids: Iterable[str | None] | None,
        kwargs: Mapping[str, Any],
    ) -> _Batch:
        texts = [well_formed(text) for text in strings("texts", texts)]
        given = options(kwargs, ["batch_size"], _IGNORED_IN_WRITES)
        if (size := integer("batch_size", given.get("batch_size", len(texts) or 1))) < 1:
            raise ValueError(f"batch_size must be at least 1; found {size}")
        columns = _column("ids", ids, len(texts)), _column("metadatas", metadatas, len(texts))
        schema = self._collection.schema()
        documents = []
        for position, (text, id, metadata) in enumerate(zip(texts, *columns, strict=True)):
            with in_batch(position, id):
                id = str(uuid.uuid4()) if id in (None, "") else document_id(id)
                documents.append(schema.document(id, text, metadata or {}))
        return _Batch(schema, documents, [texts[i : i + size] for i in range(0, len(texts), size)])

    def _upsert(self, batch: _Batch, embedded: list[list[list[float]]]) -> list[str]:
        for texts, vectors in zip(batch.texts, embedded, strict=True):
            if len(vectors) != len(texts):
                raise ValueError(
                    f"the model returned {len(vectors)} vectors for {len(texts)} texts"
                )
        pairs = zip(batch.documents, chain.from_iterable(embedded), strict=True)
        documents = [replace(document, vector=vector) for document, vector in pairs]
        return self._collection.upsert(batch.schema, documents)

    def get_by_ids(self, ids: Sequence[str], /) -> list[Document]:
        return [self._to_langchain(document) for document in self._collection.get(ids)]

    def delete(self, ids: list[str] | None = None, **kwargs: Any) -> bool:
        """Deletes documents by `ids`, by `filter` and `where_document`, or with `delete_all`."""
        given = options(kwargs, ["filter", "where_document", "delete_all"], _IGNORED_IN_WRITES)
        everything = given.pop("delete_all", False)
        filter = to_filter(
            self._collection.text_field, given.get("filter"), given.get("where_document")
        )
        if ids is not None and not given and not everything:
            self._collection.delete(ids)
        elif ids is None and filter and not everything:
            self._collection.delete_where(filter)
        elif ids is None and not given and everything is True:
            self._collection.clear()
        else:
            raise ValueError("specify either ids or a non-empty filter, or only delete_all=True")
        return True

    def similarity_search(
        self, query: str, k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[Document]:
        return [
            document
            for document, _ in self.similarity_search_with_score(query, k, filter, **kwargs)
        ]

    async def asimilarity_search(
        self, query: str, k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[Document]:
        scored = await self.asimilarity_search_with_score(query, k, filter, **kwargs)
        return [document for document, _ in scored]

    def similarity_search_with_score(
        self, query: str, k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        vector = self._embedding.embed_query(well_formed(query))
        return self.similarity_search_with_score_by_vector(vector, k, filter, query=query, **kwargs)

    async def asimilarity_search_with_score(
        self, query: str, k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        vector = await self._embedding.aembed_query(well_formed(query))
        search = self.similarity_search_with_score_by_vector
        return await to_thread(search, vector, k, filter, query=query, **kwargs)

    def similarity_search_by_vector(
        self, embedding: list[float], k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[Document]:
        scored = self.similarity_search_with_score_by_vector(embedding, k, filter, **kwargs)
        return [document for document, _ in scored]

    def similarity_search_with_score_by_vector(
        self, embedding: list[float], k: int = 4, filter: Filter | None = None, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        """Returns the documents nearest to a vector. A hybrid search also needs `query`."""
        search = _Search.parse(kwargs | {"filter": filter})
        hits = self._search(embedding, search.offset + k, search)[search.offset :]
        return [(self._to_langchain(hit.document), hit.score) for hit in hits]

    def _similarity_search_with_relevance_scores(
        self, query: str, k: int = 4, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        return _relevance(self.similarity_search_with_score(query, k, **kwargs), kwargs)

    async def _asimilarity_search_with_relevance_scores(
        self, query: str, k: int = 4, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        return _relevance(await self.asimilarity_search_with_score(query, k, **kwargs), kwargs)

    def _select_relevance_score_fn(self) -> Callable[[float], float]:
        return _cosine_relevance

    def max_marginal_relevance_search(
        self, query: str, k: int = 4, fetch_k: int = 20, lambda_mult: float = 0.5, **kwargs: Any
    ) -> list[Document]:
        vector = self._embedding.embed_query(well_formed(query))
        search = self.max_marginal_relevance_search_by_vector
        return search(vector, k, fetch_k, lambda_mult, query=query, **kwargs)

    async def amax_marginal_relevance_search(
        self, query: str, k: int = 4, fetch_k: int = 20, lambda_mult: float = 0.5, **kwargs: Any
    ) -> list[Document]:
        vector = await self._embedding.aembed_query(well_formed(query))
        search = self.max_marginal_relevance_search_by_vector
        return await to_thread(search, vector, k, fetch_k, lambda_mult, query=query, **kwargs)

    def max_marginal_relevance_search_by_vector(
        self,
        embedding: list[float],
        k: int = 4,
        fetch_k: int = 20,
        lambda_mult: float = 0.5,
        **kwargs: Any,
    ) -> list[Document]:
        search = _Search.parse(kwargs)
        k += search.offset
        hits = self._search(embedding, max(k, fetch_k), search, vectors=True)
        # A hybrid search can also find documents that have no vector.
        found = [hit.document for hit in hits if hit.document.vector is not None]
        vectors = [document.vector for document in found]
        chosen = maximal_marginal_relevance(numpy.array(embedding), vectors, lambda_mult, k)
        return [self._to_langchain(found[index]) for index in chosen[search.offset :]]

    def _search(
        self, vector: list[float], limit: int, search: _Search, vectors: bool = False
    ) -> list[models.Hit]:
        if search.hybrid and search.query is None:
            raise ValueError("a hybrid search by vector also requires query")
        text, weight = (search.query, search.text_weight) if search.hybrid else (None, 1)
        filter = to_filter(self._collection.text_field, search.filter, search.where_document)
        if search.hybrid and search.alpha == 0:
            by_text = self._collection.search(None, text, limit, filter, vectors=vectors)
            # Relevance scores must be 0 to 1, so scores from the ranks replace those of BM25.
            hits = sorted(fuse(by_text, [], 0), key=lambda hit: -hit.score)
        else:
            hits = self._collection.search(
                vector, text, limit, filter, weight, vectors, search.candidates, search.exact
            )
        return at_least(search.score_threshold, hits)

    def _to_langchain(self, document: models.Document) -> Document:
        text, metadata = self._collection.from_fields(document)
        return Document(text, id=document.id, metadata=metadata)


def _column(name: str, values: Iterable[Any] | None, texts: int) -> list[Any]:
    """Returns one value for each text."""
    values = () if values is None else values
    check_iterable(name, values)
    found = list(values) or [None] * texts
    if len(found) != texts:
        raise ValueError(f"{name} has {len(found)} elements, but there are {texts} texts")
    return found


def _cosine_relevance(cosine: float) -> float:
    # Rounding can put a cosine just outside its range.
    return max(0.0, min(1.0, (cosine + 1) / 2))


def _relevance(
    scored: list[tuple[Document, float]], kwargs: Mapping[str, Any]
) -> list[tuple[Document, float]]:
    if _Search.parse(kwargs).hybrid:
        return scored
    return [(document, _cosine_relevance(score)) for document, score in scored]
