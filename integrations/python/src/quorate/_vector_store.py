"""The behavior that the LangChain and LlamaIndex vector stores share."""

import logging
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from ._calls import later_step
from ._documents import Filter
from ._metadata import well_formed
from ._schema import MAX_INDEXES, Schema, check_limit
from ._values import strings
from .client import Client
from .errors import BulkWriteError, InvalidArgumentError, NotFoundError, QuorateError
from .models import CollectionInfo, Document, Hit

MAX_HITS = 1000
_MAX_TEXT_WEIGHT = 1000
# The server's rank fusion scores the first hit of a ranking with this value times its weight.
_FIRST_RANK_SCORE = 1 / 61

_log = logging.getLogger("quorate")


class TextCollection:
    """A collection of embedded texts. It reads as empty until the first write creates it."""

    def __init__(
        self,
        client: Client,
        name: str,
        text_field: str,
        indexes: Sequence[str],
        full_text: bool,
        language: str | None,
    ) -> None:
        if language and not full_text:
            raise ValueError("language requires full_text")
        self.client = blocking(client)
        self._name = name
        self.text_field = text_field
        self._indexes = list(dict.fromkeys(strings("indexes", indexes)))
        self._full_text = full_text
        self._language = language
        if existing := self._describe():
            self._add_indexes(existing)

    def _describe(self) -> CollectionInfo | None:
        info = self.client.get_collection(self._name)
        if info and (info.dimension == 0 or info.metric != "cosine"):
            raise ValueError(f'collection "{self._name}" must have vectors and the cosine metric')
        if info and self._language and info.language != self._language:
            raise ValueError(
                f'collection "{self._name}" was not created with the language "{self._language}";'
                " omit language, or use a new collection"
            )
        return info

    def _add_indexes(self, existing: CollectionInfo) -> None:
        present = {*existing.indexes, *existing.building_indexes}
        if missing := [field for field in self._indexes if field not in present]:
            try:
                self.client.alter_collection(self._name, add_indexes=missing)
            except QuorateError as error:
                # Filters also work without indexes.
                _log.warning("cannot index %s in collection %s: %s", missing, self._name, error)

    def schema(self) -> Schema:
        """Returns the settings that the collection has, or that the first write will give it."""
        if info := self._describe():
            indexes = sorted({*info.indexes, *info.building_indexes})
            return Schema(self.text_field, indexes, info.dimension)
        check_limit(f'collection "{self._name}"', len(self._indexes), "indexes", MAX_INDEXES)
        return Schema(self.text_field, self._indexes, 0)

    def from_fields(self, document: Document) -> tuple[str, dict[str, Any]]:
        """Returns the text and metadata of a document, which another client may have written."""
        metadata = dict(document.metadata)
        text = metadata.pop(self.text_field, None)
        return "" if text is None else str(text), metadata

    def upsert(self, schema: Schema, documents: Sequence[Document]) -> list[str]:
        """Writes documents from `schema.document` with added vectors, and returns their IDs."""
        if not documents:
            return []
        dimension = schema.check_vectors(documents)
        # Another client may have created the collection while the texts were embedded.
        if not schema.dimension and self._describe() is None:
            self.client.create_collection(
                self._name,
                dimension=dimension,
                indexes=self._indexes,
                text_fields=[self.text_field] if self._full_text else [],
                language=self._language,
            )
        self.client.upsert_all(self._name, documents)
        return [document.id for document in documents]

    def get(self, ids: Sequence[str]) -> list[Document]:
        with suppress(NotFoundError):
            return self.client.get_all(self._name, ids)
        return []

    def query(self, filter: Filter, limit: int | None = None) -> list[Document]:
        with suppress(NotFoundError):
            return list(self.client.query(self._name, filter, limit=limit, vectors=True))
        return []

    def delete(self, ids: Sequence[str]) -> None:
        try:
            self.client.delete_all(self._name, ids)
        except BulkWriteError as error:
            if not isinstance(error.__cause__, NotFoundError):
                raise

    def delete_where(self, *filters: Filter) -> None:
        """Deletes the documents that match any of the filters."""
        deleted = 0
        for filter in filters:
            with later_step(deleted > 0), suppress(NotFoundError):
                deleted += self.client.delete_where(self._name, filter)

    def clear(self) -> None:
        self.delete_where({"$or": [{self.text_field: {"$exists": b}} for b in (True, False)]})

    def search(
        self,
        vector: Sequence[float] | None,
        text: str | None,
        limit: int,
        filter: Filter | None,
        text_weight: float = 1,
        vectors: bool = False,
        candidates: int | None = None,
        exact: bool = False,
    ) -> list[Hit]:
        """Returns at most 1,000 hits. Hybrid scores are scaled, so that the best possible is 1."""
        if limit == 0:
            return []
        text_weight = min(text_weight, _MAX_TEXT_WEIGHT)
        try:
            hits = self.client.search(
                self._name,
                vector=vector,
                # With an empty text, the server would return cosines instead of hybrid scores.
                text=None if text is None else well_formed(text) or " ",
                text_weight=text_weight,
                limit=min(limit, MAX_HITS),
                filter=filter,
                candidates=candidates,
                exact=exact,
                vectors=vectors,
                atomic=False,
            )
        except NotFoundError:
            return []
        except InvalidArgumentError as error:
            # Only the server's analyzer can tell whether a text, such as "???", has a word.
            if error.message.endswith("has no word to search for"):
                return []
            raise
        if vector is None or text is None:
            return hits
        best = (1 + text_weight) * _FIRST_RANK_SCORE
        return [Hit(hit.document, min(1, hit.score / best)) for hit in hits]


def fuse(by_vector: list[Hit], by_text: list[Hit], text_weight: float) -> list[Hit]:
    """Merges two rankings into the hits of a hybrid `TextCollection.search`, in any order."""
    documents = {hit.document.id: hit.document for hit in by_vector + by_text}
    scores = dict.fromkeys(documents, 0.0)
    for weight, ranking in (1, by_vector), (text_weight, by_text):
        for rank, hit in enumerate(ranking):
            scores[hit.document.id] += weight / (1 + text_weight) / (1 + rank * _FIRST_RANK_SCORE)
    return [Hit(documents[id], score) for id, score in scores.items()]


def at_least(score: float | None, hits: list[Hit]) -> list[Hit]:
    """Applies a threshold. The server cannot, because the stores scale hybrid scores."""
    return hits if score is None else [hit for hit in hits if hit.score >= score]


def text_weight_of(alpha: float) -> float:
    """Converts the vector ranking's share of a hybrid search to the weight of the text ranking."""
    if not 0 <= alpha <= 1:
        raise ValueError(f"alpha must be 0 to 1; found {alpha}")
    return (1 - alpha) / alpha if alpha else _MAX_TEXT_WEIGHT


def blocking(client: Client) -> Client:
    if not isinstance(client, Client):
        raise TypeError(
            "client must be a quorate.Client, which also serves the asynchronous methods;"
            f" found {type(client).__name__}"
        )
    return client
