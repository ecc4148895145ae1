"""The operations on collections and documents."""

import json
import sys
import uuid
from collections.abc import AsyncIterable, AsyncIterator, Iterable, Mapping, Sized
from dataclasses import asdict, replace
from typing import Any, Literal
from urllib.parse import quote

from ._bulk import MAX_BYTES, Bulk, Progress
from ._calls import Calls, deletion
from ._json import decimal, receipt
from ._transport import Json
from ._values import (
    DataFrame,
    DocumentId,
    check_iterable,
    document_id,
    document_ids,
    encode_vector,
    finite,
    frame_rows,
    integer,
    is_frame,
    json_object,
    optional_integer,
    string,
    strings,
    wrong_type,
)
from .errors import NotFoundError, ResultTooLargeError
from .models import (
    CollectionInfo,
    Document,
    Embedder,
    Hit,
    InsertTextResult,
    QueryExplanation,
    SearchExplanation,
    SearchResult,
    WriteResult,
)

Filter = Mapping[str, Any]
"""A filter in the form of the documents guide, such as {"year": {"$gte": 2020}}."""

_PAGE_SIZE = 100
_MAX_HITS = 1000
_MAX_CANDIDATES = 10_000

# The embedder must process all texts of a request within its timeout.
_TEXTS_PER_BATCH = 64


class DocumentMethods:
    _calls: Calls

    async def create_collection(
        self,
        name: str,
        *,
        dimension: int = 0,
        metric: Literal["cosine", "dot", "euclidean"] | None = None,
        indexes: Iterable[str] = (),
        text_fields: Iterable[str] = (),
        language: str | None = None,
        embedder: Embedder | None = None,
        candidates: int | None = None,
        quantization: Literal["auto", "off"] | None = None,
    ) -> CollectionInfo:
        """Creates a collection, unless it exists with the same definition.

        Args:
            name: The name of the collection.
            dimension: The number of dimensions of its vectors, at most 4,096, or 0 for none.
            metric: The similarity measure. The default is "cosine".
            indexes: The metadata fields to index for filters.
            text_fields: The metadata fields to index for full-text search.
            language: The language of the text fields, such as "english", for stemming and stop
                words. It cannot be changed. By default, full-text search is language-neutral.
            embedder: The service that computes vectors from text. Only an administrator can set it.
            candidates: The default for `search`, at most 10,000. By default, the server chooses.
            quantization: Whether the vector index may compress vectors. The default is "auto".
        """
        body = {
            "dimension": integer("dimension", dimension, 0, 4096) or None,
            "metric": metric,
            "indexes": strings("indexes", indexes),
            "text_fields": strings("text_fields", text_fields),
            "language": language,
            "embedder": embedder and asdict(embedder),
            "candidates": optional_integer("candidates", candidates, 0, _MAX_CANDIDATES),
            "quantization": quantization,
        }
        return await self._calls.write(CollectionInfo._from_json, "PUT", _path(name), body=body)

    async def alter_collection(
        self,
        name: str,
        *,
        add_indexes: Iterable[str] = (),
        drop_indexes: Iterable[str] = (),
        embedder: Embedder | None = None,
        same_model: bool = False,
        remove_embedder: bool = False,
        candidates: int | None = None,
        quantization: Literal["auto", "off"] | None = None,
    ) -> CollectionInfo:
        """Changes the given settings, which are described in `create_collection`.

        New indexes are built in the background. With `candidates=0`, the server chooses again.
        While the collection has vectors, an embedder with another model or field is refused, unless
        `same_model` confirms that it produces the same vectors.
        """
        if embedder and remove_embedder:
            raise ValueError("embedder and remove_embedder cannot be combined")
        body = {
            "add_indexes": strings("add_indexes", add_indexes),
            "drop_indexes": strings("drop_indexes", drop_indexes),
            "same_model": same_model or None,
            "embedder": {} if remove_embedder else embedder and asdict(embedder),
            "candidates": optional_integer("candidates", candidates, 0, _MAX_CANDIDATES),
            "quantization": quantization,
        }
        return await self._calls.write(CollectionInfo._from_json, "PATCH", _path(name), body=body)

    async def get_collection(self, name: str) -> CollectionInfo | None:
        """Returns the definition of a collection, or None if it does not exist."""
        try:
            return CollectionInfo._from_json(await self._calls.read(_path(name)))
        except NotFoundError:
            return None

    async def list_collections(self) -> list[CollectionInfo]:
        """Returns the collections that the user may see, ordered by name."""
        found: list[CollectionInfo] = []
        page: Json = {}
        while not page or page.get("next_page"):
            page = await self._calls.read("/v1/collections", {"page": page.get("next_page")})
            found += map(CollectionInfo._from_json, page["collections"])
        return found

    async def drop_collection(self, name: str) -> WriteResult:
        """Deletes a collection and its documents. Raises `NotFoundError` if it does not exist."""
        return await self._calls.write(_written, "DELETE", _path(name))

    async def set_alias(self, alias: str, collection: str) -> str | None:
        """Creates an alias, or switches it atomically, and returns its previous collection.

        An alias can replace its collection's name in every read and write of documents.
        """
        body = {"collection": string("collection", collection)}
        return await self._calls.write(_previous, "PUT", _path(alias, "aliases"), body=body)

    async def drop_alias(self, alias: str) -> None:
        """Drops an alias, and keeps its collection. Raises `NotFoundError` if it does not exist."""
        await self._calls.write(_previous, "DELETE", _path(alias, "aliases"))

    async def insert(self, collection: str, documents: Iterable[Document]) -> WriteResult:
        """Atomically writes up to 1,000 new documents.

        Raises:
            PreconditionFailedError: One of the IDs exists. Nothing was written.
            EmbedderFailedError: A document has a `text`, and the embedder failed.
        """
        return await self._put_documents(_path(collection), _encode(documents), if_absent=True)

    async def upsert(self, collection: str, documents: Iterable[Document]) -> WriteResult:
        """Atomically creates or replaces up to 1,000 entire documents and 2 MiB."""
        return await self._put_documents(_path(collection), _encode(documents))

    async def upsert_all(
        self,
        collection: str,
        documents: Iterable[Document] | AsyncIterable[Document],
        *,
        progress: Progress | None = None,
    ) -> int:
        """Creates or replaces any number of documents, and returns that number.

        The documents are read as needed, and sent in batches of up to 1,000 documents and 1 MiB.
        Up to four batches are in flight, so they may be applied in any order, but the last
        document with a given ID wins. The timeout applies to each request.

        Args:
            collection: The name of the collection.
            documents: The documents. Only `AsyncClient` accepts an asynchronous iterable.
            progress: Called on the caller's thread or task with the number of documents, counted
                from the first, that have been written.

        Raises:
            BulkWriteError: A request failed, a document is invalid, or `documents` or `progress`
                raised an exception. The error says which documents were written.
        """
        path = _path(collection)

        def encode(document: Document) -> tuple[str, Json, int]:
            fields = Document._to_json(document)
            size = len(json.dumps(fields | {"vector_base64": ""}))
            size += len(fields.get("vector_base64", ""))
            if "text" in fields:
                size = max(size, MAX_BYTES // _TEXTS_PER_BATCH)
            return fields["id"], fields, size

        async def send(batch: list[Json]) -> int:
            await self._put_documents(path, batch)
            return len(batch)

        def kind(fields: Json) -> str | None:
            # One text makes the server embed every document of the request that has no vector.
            if "text" in fields:
                return "embedded"
            return None if "vector_base64" in fields else "plain"

        bulk = Bulk(self._calls, encode, send, kind)
        return sum(await bulk.write("documents", documents, progress))

    async def upsert_vectors(
        self,
        collection: str,
        ids: Iterable[DocumentId],
        vectors: Iterable[Iterable[float]],
        metadata: Iterable[Mapping[str, Any]] | DataFrame | None = None,
        *,
        progress: Progress | None = None,
    ) -> int:
        """Writes one document for each row of a matrix, as `upsert_all` does.

        Args:
            collection: The name of the collection.
            ids: The ID of each row.
            vectors: An array of the shape (rows, dimension), or any iterable of vectors.
            metadata: The metadata of each row, or a pandas data frame. A frame's index and its
                missing values (None, NaN, NA and NaT) are omitted.
            progress: Called with the number of rows that have been written.

        Raises:
            ValueError: The arguments have different lengths. Nothing was written. For iterators,
                this is found only at their end, and is the cause of a `BulkWriteError`.
        """
        columns: dict[str, Any] = {"ids": ids, "vectors": vectors}
        if is_frame(vectors):
            columns["vectors"] = columns["vectors"].to_numpy()
        if metadata is not None:
            columns["metadata"] = metadata
        lengths = {name: len(each) for name, each in columns.items() if isinstance(each, Sized)}
        if (pandas := sys.modules.get("pandas")) and isinstance(metadata, pandas.DataFrame):
            columns["metadata"] = frame_rows(metadata)
        for name, column in columns.items():
            check_iterable(name, column)
            if isinstance(column, set | frozenset):
                raise wrong_type(name, "in the order of the rows", column)
        if len(set(lengths.values())) > 1:
            raise ValueError(f"the arguments must have the same length; found {lengths}")
        rows = zip(*columns.values(), strict=True)
        documents = (Document(id, rest[0] if rest else {}, vector) for id, vector, *rest in rows)
        return await self.upsert_all(collection, documents, progress=progress)

    async def replace(self, collection: str, document: Document, if_revision: int) -> WriteResult:
        """Replaces a document that has the given revision, or raises `PreconditionFailedError`."""
        body = Document._to_json(document) | {"if_revision": decimal("if_revision", if_revision)}
        path, query = f"{_path(collection)}/document", {"id": body.pop("id")}
        return await self._calls.write(_written, "PUT", path, query, body, slow="text" in body)

    async def _put_documents(
        self, path: str, documents: list[Json], if_absent: bool | None = None
    ) -> WriteResult:
        embeds = any("text" in document for document in documents)
        body = {"documents": documents, "if_absent": if_absent}
        return await self._calls.write(
            _written, "POST", f"{path}/documents", body=body, slow=embeds
        )

    async def insert_text(
        self,
        collection: str,
        text: str,
        *,
        id: DocumentId | None = None,
        metadata: Mapping[str, Any] | None = None,
    ) -> InsertTextResult:
        """Inserts a text as a new document, whose vector the collection's embedder computes.

        The default ID is a UUID. The errors are those of `insert`.
        """
        # A repeated call with the same idempotency key must send the same ID.
        key = self._calls.idempotency_key or str(uuid.uuid4())
        id = str(uuid.uuid5(uuid.NAMESPACE_URL, key)) if id is None else document_id(id)
        body = {
            "documents": _encode([Document(id, {} if metadata is None else metadata, text=text)]),
            "if_absent": True,
        }
        path = f"{_path(collection)}/documents"
        result = await self._calls.write(_written, "POST", path, body=body, slow=True, new_key=key)
        return InsertTextResult(result.revision, result.observed_revision, result.token, id)

    async def get_document(self, collection: str, id: DocumentId) -> Document | None:
        """Returns a document with its vector, or None if the collection does not contain it."""
        return next(iter(await self.get_documents(collection, [id])), None)

    async def get_documents(self, collection: str, ids: Iterable[DocumentId]) -> list[Document]:
        """Reads up to 1,000 documents and 3 MiB from one snapshot, with their vectors.

        Absent documents are left out.
        """
        body = {"ids": document_ids(ids), **_vectors(True)}
        found = await self._calls.read(f"{_path(collection)}/get", body=body)
        return [Document._from_json(each) for each in found["documents"]]

    async def get_all(
        self, collection: str, ids: Iterable[DocumentId] | AsyncIterable[DocumentId]
    ) -> list[Document]:
        """Reads any number of documents with their vectors, in the order of the IDs.

        Absent documents are left out. Each request has its own timeout and its own snapshot.
        """
        bulk = Bulk(self._calls, _encode_id, lambda batch: self.get_documents(collection, batch))
        return [document for page in await bulk.read("ids", ids) for document in page]

    async def update_document(
        self,
        collection: str,
        id: DocumentId,
        *,
        set: Mapping[str, Any] | None = None,
        unset: Iterable[str] = (),
        if_revision: int | None = None,
    ) -> WriteResult:
        """Sets and removes metadata fields by their dotted paths, and keeps everything else.

        Raises:
            NotFoundError: The document does not exist.
            PreconditionFailedError: The document does not have the revision `if_revision`.
        """
        body = {
            "set": json_object("set", {} if set is None else set),
            "unset": strings("unset", unset),
            "if_revision": decimal("if_revision", if_revision),
        }
        path = f"{_path(collection)}/document"
        return await self._calls.write(_written, "PATCH", path, {"id": document_id(id)}, body)

    async def delete_documents(self, collection: str, ids: Iterable[DocumentId]) -> int:
        """Deletes up to 1,000 documents by ID, and returns how many existed."""
        # The server counts the IDs that remain after a chunk without repetitions.
        return await self._delete(collection, {"ids": list(dict.fromkeys(document_ids(ids)))})

    async def delete_all(
        self,
        collection: str,
        ids: Iterable[DocumentId] | AsyncIterable[DocumentId],
        *,
        progress: Progress | None = None,
    ) -> int:
        """Deletes any number of documents by ID, and returns how many existed.

        Batches, progress and errors are those of `upsert_all`.
        """
        _path(collection)
        bulk = Bulk(self._calls, _encode_id, lambda batch: self.delete_documents(collection, batch))
        return sum(await bulk.write("ids", ids, progress))

    async def delete_where(self, collection: str, filter: Filter) -> int:
        """Deletes the documents that match a non-empty filter, in chunks. Returns their number."""
        return await self._delete(collection, {"filter": json_object("filter", filter)})

    async def _delete(self, collection: str, body: Json) -> int:
        path = f"{_path(collection)}/delete"

        async def chunk(calls: Calls) -> Json:
            result = await calls.write(deletion, "POST", path, body=body, slow=True)
            if result.get("remaining"):
                body["ids"] = body["ids"][-result["remaining"] :]
            return result

        return await self._calls.delete_in_chunks(chunk)

    async def count(self, collection: str, filter: Filter | None = None) -> int:
        """Returns the number of documents that match the filter, or of all documents."""
        path = f"{_path(collection)}/count"
        return int((await self._calls.read(path, body=_filter(filter), slow=True))["count"])

    async def query(
        self,
        collection: str,
        filter: Filter | None = None,
        *,
        order_by: str | None = None,
        descending: bool = False,
        limit: int | None = None,
        vectors: bool = False,
    ) -> AsyncIterator[Document]:
        """Iterates over the documents that match a filter, fetching one page at a time.

        Args:
            collection: The name of the collection.
            filter: The filter. By default, every document matches.
            order_by: The metadata field to sort by. The default order is by ID.
            descending: Whether to reverse the order.
            limit: The maximum total number of documents.
            vectors: Whether to return the vectors.
        """
        path = f"{_path(collection)}/query"
        body = _filter(filter) | {
            "order_by": order_by,
            "descending": descending,
            **_vectors(vectors),
        }
        limit = optional_integer("limit", limit)
        while limit is None or limit > 0:
            body["limit"] = min(limit or _PAGE_SIZE, _PAGE_SIZE)
            page = await self._calls.read(path, body=body, slow=True)
            for document in page["documents"]:
                yield Document._from_json(document)
            if not page.get("next_page"):
                return
            body["page"] = page["next_page"]
            if limit is not None:
                limit -= len(page["documents"])

    async def explain_count(
        self, collection: str, filter: Filter | None = None
    ) -> QueryExplanation:
        """Runs `count`, and returns how the node found the documents."""
        return await self._explain(f"{_path(collection)}/count", _filter(filter))

    async def explain_query(
        self,
        collection: str,
        filter: Filter | None = None,
        *,
        order_by: str | None = None,
        descending: bool = False,
        limit: int | None = None,
    ) -> QueryExplanation:
        """Runs `query` for its first page of up to 100 documents, and returns how it was found."""
        limit = _PAGE_SIZE if limit is None else min(integer("limit", limit, 1), _PAGE_SIZE)
        body = _filter(filter) | {"order_by": order_by, "descending": descending, "limit": limit}
        return await self._explain(f"{_path(collection)}/query", body)

    async def _explain(self, path: str, body: Json) -> QueryExplanation:
        found = await self._calls.read(path, body=body | {"explain": True}, slow=True)
        return QueryExplanation._from_json(found["explanation"])

    async def search(
        self,
        collection: str,
        query: str | None = None,
        *,
        vector: Iterable[float] | None = None,
        text: str | None = None,
        text_weight: float = 1,
        limit: int = 10,
        offset: int = 0,
        min_score: float | None = None,
        filter: Filter | None = None,
        exact: bool = False,
        candidates: int | None = None,
        explain: bool = False,
        vectors: bool = False,
        atomic: bool = True,
    ) -> SearchResult:
        """Returns the best matches, best first.

        Combining `text` with `query` or `vector` runs a hybrid search.

        Args:
            collection: The name of the collection.
            query: A text that the collection's embedder converts to the query vector.
            vector: The query vector, instead of `query`.
            text: The terms and quoted phrases of a full-text search.
            text_weight: The weight of the text ranking in a hybrid search, above 0 and at most
                1,000. The vector ranking has the weight 1.
            limit: The maximum number of hits, 1 to 1,000.
            offset: The number of best hits to skip, at most 1,000 minus `limit`.
            min_score: The lowest `Hit.score` to return, which may be 0 or negative.
            filter: A filter that the documents must match.
            exact: Whether to compare all vectors instead of using the approximate index.
            candidates: The size of a graph search's candidate list (HNSW's ef), at most 10,000.
                More improve recall and take longer. The default is the collection's.
            explain: Whether to set the `explanation` of the result.
            vectors: Whether to return the vectors of the documents.
            atomic: Whether hits that exceed one response of 3 MiB raise `ResultTooLargeError`.
                Otherwise, they are read in batches, and those that change meanwhile are left out.
        """
        if not isinstance(query, str | None):
            raise wrong_type("query", "a string (pass a vector as vector=...)", query)
        body = _filter(filter) | {
            "query": query,
            "vector_base64": None if vector is None else encode_vector("vector", vector),
            "text": text,
            "text_weight": finite("text_weight", text_weight),
            "limit": integer("limit", limit, 1, _MAX_HITS),
            "offset": integer("offset", offset, 0, _MAX_HITS - limit) or None,
            "min_score": None if min_score is None else finite("min_score", min_score),
            "exact": exact,
            "candidates": optional_integer("candidates", candidates, 0, _MAX_CANDIDATES),
            "explain": explain or None,
            **_vectors(vectors),
        }
        path = f"{_path(collection)}/search"

        async def find(options: Json) -> SearchResult:
            found = await self._calls.read(path, body=body | options, slow=True)
            hits = SearchResult(Hit(Document._from_json(it), it["score"]) for it in found["hits"])
            if explanation := found.get("explanation"):
                hits.explanation = SearchExplanation._from_json(explanation)
            return hits

        try:
            return await find({})
        except ResultTooLargeError:
            if atomic:
                raise
        hits = await find({"ids_only": True, "vectors": False})
        found = await self.get_all(collection, [hit.document.id for hit in hits])
        if not vectors:
            found = [replace(each, vector=None, vector_omitted=bool(each.vector)) for each in found]
        current = {(document.id, document.revision): document for document in found}
        hits[:] = [
            Hit(document, hit.score)
            for hit in hits
            if (document := current.get((hit.document.id, hit.document.revision)))
        ]
        return hits


def _path(collection: str, kind: str = "collections") -> str:
    collection = string("collection", collection)
    # A proxy that normalizes the path would turn these into a request for something else.
    if collection in ("", ".", "..") or "/" in collection:
        raise ValueError(f"invalid collection name {collection!r}")
    return f"/v1/{kind}/{quote(collection)}"


def _encode(documents: Iterable[Document]) -> list[Json]:
    check_iterable("documents", documents)
    return [Document._to_json(document) for document in documents]


def _encode_id(id: DocumentId) -> tuple[str, str, int]:
    text = document_id(id)
    return text, text, len(text)


def _vectors(wanted: bool) -> Json:
    return {"vectors": wanted, "vector_encoding": "base64"}


def _filter(filter: Filter | None) -> Json:
    return {} if filter is None else {"filter": json_object("filter", filter)}


def _previous(result: Json) -> str | None:
    return result.get("previous")


def _written(result: Json) -> WriteResult:
    return WriteResult(*receipt(result))
