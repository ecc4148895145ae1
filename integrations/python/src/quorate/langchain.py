"""A vector store for LangChain. It requires the extra `quorate[langchain]`."""

import uuid
from asyncio import to_thread
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Self

import numpy
from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_core.vectorstores import VectorStore
from langchain_core.vectorstores.utils import maximal_marginal_relevance

from . import models
from ._documents import Filter
from ._values import document_id, strings
from ._vector_store import TextCollection, well_formed
from .client import Client

__all__ = ["QuorateVectorStore"]


class QuorateVectorStore(VectorStore):
    """Stores LangChain documents in a collection, which the first write creates. Thread-safe.

    Adding an existing ID replaces its document. A large batch is written in several requests, and
    is not atomic. A failed request raises `QuorateError`. The asynchronous methods await the
    embedding model, and call the client in the event loop's default executor.

    A search returns at most 1,000 documents, and accepts these keyword arguments:

    - `filter`: A Quorate filter on the metadata, such as {"year": {"$gte": 2020}}.
    - `hybrid`: Whether to combine the vector search with a full-text search for the query.
    - `text_weight`: The weight of the full-text ranking in a hybrid search. The default is 1.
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

    Raises:
        ValueError: The collection exists, but does not have vectors and the cosine metric.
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
    ) -> None:
        self._collection = TextCollection(client, collection, text_field, indexes, full_text)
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
        **kwargs: Any,
    ) -> Self:
        """Creates a store and adds texts. `kwargs` must contain `client` and `collection`."""
        store = cls(embedding=embedding, **kwargs)
        store.add_texts(texts, metadatas, ids=ids)
        return store

    @classmethod
    async def afrom_texts(
        cls,
        texts: list[str],
        embedding: Embeddings,
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        **kwargs: Any,
    ) -> Self:
        store = await to_thread(cls, embedding=embedding, **kwargs)
        await store.aadd_texts(texts, metadatas, ids=ids)
        return store

    def add_texts(
        self,
        texts: Iterable[str],
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        **kwargs: Any,
    ) -> list[str]:
        texts, documents = self._prepare(texts, metadatas, ids)
        return self._upsert(documents, self._embedding.embed_documents(texts) if texts else [])

    async def aadd_texts(
        self,
        texts: Iterable[str],
        metadatas: list[dict[str, Any]] | None = None,
        *,
        ids: list[str] | None = None,
        **kwargs: Any,
    ) -> list[str]:
        texts, documents = self._prepare(texts, metadatas, ids)
        vectors = await self._embedding.aembed_documents(texts) if texts else []
        return await to_thread(self._upsert, documents, vectors)

    def _prepare(
        self,
        texts: Iterable[str],
        metadatas: Sequence[Mapping[str, Any]] | None,
        ids: Sequence[str | None] | None,
    ) -> tuple[list[str], list[models.Document]]:
        """Returns the texts to embed, and their documents without vectors."""
        texts = [well_formed(text) for text in strings("texts", texts)]
        metadatas = metadatas or [{}] * len(texts)
        ids = ids or [None] * len(texts)
        if not len(texts) == len(metadatas) == len(ids):
            name, found = ("ids", ids) if len(ids) != len(texts) else ("metadatas", metadatas)
            raise ValueError(f"{name} has {len(found)} elements, but there are {len(texts)} texts")
        return texts, [
            models.Document(
                str(uuid.uuid4()) if id in (None, "") else document_id(id),
                self._collection.to_fields(text, metadata or {}),
            )
            for id, text, metadata in zip(ids, texts, metadatas, strict=True)
        ]

    def _upsert(self, documents: list[models.Document], vectors: list[list[float]]) -> list[str]:
        pairs = zip(documents, vectors, strict=True)
        return self._collection.upsert([replace(each, vector=vector) for each, vector in pairs])

    def get_by_ids(self, ids: Sequence[str], /) -> list[Document]:
        return [self._to_langchain(document) for document in self._collection.get(ids)]

    def delete(
        self, ids: list[str] | None = None, *, filter: Filter | None = None, **kwargs: Any
    ) -> bool:
        """Deletes the documents with the given `ids`, or those that match `filter`."""
        if ids is not None and filter is None and not kwargs:
            self._collection.delete(ids)
        elif ids is None and filter and not kwargs:
            self._collection.delete_where(_checked(filter))
        else:
            raise ValueError("specify either ids or a non-empty filter, and nothing else")
        return True

    def similarity_search(self, query: str, k: int = 4, **kwargs: Any) -> list[Document]:
        return [document for document, _ in self.similarity_search_with_score(query, k, **kwargs)]

    async def asimilarity_search(self, query: str, k: int = 4, **kwargs: Any) -> list[Document]:
        scored = await self.asimilarity_search_with_score(query, k, **kwargs)
        return [document for document, _ in scored]

    def similarity_search_with_score(
        self, query: str, k: int = 4, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        vector = self._embedding.embed_query(query)
        return self.similarity_search_with_score_by_vector(vector, k, query=query, **kwargs)

    async def asimilarity_search_with_score(
        self, query: str, k: int = 4, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        vector = await self._embedding.aembed_query(query)
        search = self.similarity_search_with_score_by_vector
        return await to_thread(search, vector, k, query=query, **kwargs)

    def similarity_search_by_vector(
        self, embedding: list[float], k: int = 4, **kwargs: Any
    ) -> list[Document]:
        scored = self.similarity_search_with_score_by_vector(embedding, k, **kwargs)
        return [document for document, _ in scored]

    def similarity_search_with_score_by_vector(
        self, embedding: list[float], k: int = 4, **kwargs: Any
    ) -> list[tuple[Document, float]]:
        """Returns the documents nearest to a vector. A hybrid search also needs `query`."""
        hits = self._search(embedding, k, **kwargs)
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
        vector = self._embedding.embed_query(query)
        search = self.max_marginal_relevance_search_by_vector
        return search(vector, k, fetch_k, lambda_mult, query=query, **kwargs)

    async def amax_marginal_relevance_search(
        self, query: str, k: int = 4, fetch_k: int = 20, lambda_mult: float = 0.5, **kwargs: Any
    ) -> list[Document]:
        vector = await self._embedding.aembed_query(query)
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
        hits = self._search(embedding, max(k, fetch_k), vectors=True, **kwargs)
        # A hybrid search can also find documents that have no vector.
        found = [hit.document for hit in hits if hit.document.vector is not None]
        vectors = [document.vector for document in found]
        chosen = maximal_marginal_relevance(numpy.array(embedding), vectors, lambda_mult, k)
        return [self._to_langchain(found[index]) for index in chosen]

    def _search(
        self,
        vector: list[float],
        k: int,
        *,
        query: str | None = None,
        filter: Filter | None = None,
        hybrid: bool = False,
        text_weight: float = 1,
        candidates: int | None = None,
        vectors: bool = False,
    ) -> list[models.Hit]:
        # There is no **kwargs, because ignoring a misspelled `filter` would expose documents.
        if hybrid and query is None:
            raise ValueError("a hybrid search by vector also requires query")
        text = query if hybrid else None
        filter = None if filter is None else _checked(filter)
        return self._collection.search(vector, text, k, filter, text_weight, vectors, candidates)

    def _to_langchain(self, document: models.Document) -> Document:
        text, metadata = self._collection.from_fields(document)
        return Document(text, id=document.id, metadata=metadata)


def _checked(filter: object) -> Filter:
    if not isinstance(filter, Mapping):
        raise TypeError(
            'filter must be a dict, such as {"year": {"$gte": 2020}};'
            f" found {type(filter).__name__}"
        )
    return filter


def _cosine_relevance(cosine: float) -> float:
    # Rounding can put a cosine just outside its range.
    return max(0.0, min(1.0, (cosine + 1) / 2))


def _relevance(
    scored: list[tuple[Document, float]], options: Mapping[str, Any]
) -> list[tuple[Document, float]]:
    if options.get("hybrid"):
        return scored
    return [(document, _cosine_relevance(score)) for document, score in scored]
