"""The operations on collections and documents."""

import uuid
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from dataclasses import asdict
from typing import Any, Literal
from urllib.parse import quote

from ._calls import Calls
from ._json import decimal, strings
from ._transport import Json
from .errors import NotFoundError
from .models import CollectionInfo, Document, Embedder, Hit, InsertTextResult, WriteResult

Filter = Mapping[str, Any]
"""A filter in the form of the documents guide, such as {"year": {"$gte": 2020}}."""

_PAGE_SIZE = 100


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
        embedder: Embedder | None = None,
    ) -> CollectionInfo:
        """Creates a collection, unless it exists with the same definition.

        Args:
            name: The name of the collection.
            dimension: The number of dimensions of its vectors, at most 4,096, or 0 for none.
            metric: The similarity measure. The default is "cosine".
            indexes: The metadata fields to index for filters.
            text_fields: The metadata fields to index for full-text search.
            embedder: The service that computes vectors from text. Only an administrator can set it.
        """
        body = {
            "dimension": dimension or None,
            "metric": metric,
            "indexes": strings(indexes),
            "text_fields": strings(text_fields),
            "embedder": embedder and asdict(embedder),
        }
        return CollectionInfo._from_json(await self._calls.write("PUT", _path(name), body=body))

    async def alter_collection(
        self,
        name: str,
        *,
        add_indexes: Iterable[str] = (),
        drop_indexes: Iterable[str] = (),
        embedder: Embedder | None = None,
        remove_embedder: bool = False,
    ) -> CollectionInfo:
        """Changes the indexes or the embedder. New indexes are built in the background."""
        if embedder and remove_embedder:
            raise ValueError("embedder and remove_embedder cannot be combined")
        body = {
            "add_indexes": strings(add_indexes),
            "drop_indexes": strings(drop_indexes),
            "embedder": {} if remove_embedder else embedder and asdict(embedder),
        }
        return CollectionInfo._from_json(await self._calls.write("PATCH", _path(name), body=body))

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
        return _written(await self._calls.write("DELETE", _path(name)))

    async def insert(self, collection: str, documents: Iterable[Document]) -> WriteResult:
        """Atomically writes up to 1,000 new documents.

        Raises:
            PreconditionFailedError: One of the IDs exists. Nothing was written.
            EmbedderFailedError: A document has a `text`, and the embedder failed.
        """
        return await self._put_documents(collection, documents, {"if_absent": True})

    async def upsert(self, collection: str, documents: Iterable[Document]) -> WriteResult:
        """Atomically creates or replaces up to 1,000 entire documents."""
        return await self._put_documents(collection, documents, {})

    async def replace(self, collection: str, document: Document, if_revision: int) -> WriteResult:
        """Replaces a document that has the given revision, or raises `PreconditionFailedError`."""
        body = document._to_json() | {"id": None, "if_revision": decimal(if_revision)}
        path, query = f"{_path(collection)}/document", {"id": document.id}
        return _written(await self._calls.write("PUT", path, query, body, slow="text" in body))

    async def _put_documents(
        self, collection: str, documents: Iterable[Document], options: Json
    ) -> WriteResult:
        encoded = [document._to_json() for document in documents]
        embeds = any("text" in document for document in encoded)
        body = {"documents": encoded, **options}
        path = f"{_path(collection)}/documents"
        return _written(await self._calls.write("POST", path, body=body, slow=embeds))

    async def insert_text(
        self,
        collection: str,
        text: str,
        *,
        id: str | None = None,
        metadata: Mapping[str, Any] | None = None,
    ) -> InsertTextResult:
        """Inserts a text as a new document, whose vector the collection's embedder computes.

        The default ID is a UUID. The errors are those of `insert`.
        """
        # A repeated call with the same idempotency key must send the same ID.
        key = self._calls.idempotency_key or str(uuid.uuid4())
        id = str(uuid.uuid5(uuid.NAMESPACE_URL, key)) if id is None else id
        body = {
            "documents": [Document(id, metadata or {}, text=text)._to_json()],
            "if_absent": True,
        }
        path = f"{_path(collection)}/documents"
        result = await self._calls.write("POST", path, body=body, slow=True, new_key=key)
        return InsertTextResult(int(result["revision"]), result["token"], id)

    async def get_document(self, collection: str, id: str) -> Document | None:
        """Returns a document with its vector, or None if the collection does not contain it."""
        return next(iter(await self.get_documents(collection, [id])), None)

    async def get_documents(self, collection: str, ids: Iterable[str]) -> list[Document]:
        """Returns those of up to 1,000 documents that exist, with their vectors."""
        body = {"ids": strings(ids), "vectors": True}
        found = await self._calls.read(f"{_path(collection)}/get", body=body)
        return [Document._from_json(each) for each in found["documents"]]

    async def update_document(
        self,
        collection: str,
        id: str,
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
            "set": dict(set or {}),
            "unset": strings(unset),
            "if_revision": decimal(if_revision),
        }
        path = f"{_path(collection)}/document"
        return _written(await self._calls.write("PATCH", path, {"id": id}, body))

    async def delete_documents(self, collection: str, ids: Iterable[str]) -> int:
        """Deletes up to 1,000 documents by ID, and returns how many existed."""
        return await self._delete(collection, {"ids": strings(ids)})

    async def delete_where(self, collection: str, filter: Filter) -> int:
        """Deletes the documents that match a non-empty filter, in chunks. Returns their number."""
        return await self._delete(collection, {"filter": dict(filter)})

    async def _delete(self, collection: str, body: Json) -> int:
        path = f"{_path(collection)}/delete"

        async def chunk(calls: Calls) -> Json:
            result = await calls.write("POST", path, body=body, slow=True)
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
            "vectors": vectors,
        }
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

    async def search(
        self,
        collection: str,
        query: str | None = None,
        *,
        vector: Sequence[float] | None = None,
        text: str | None = None,
        limit: int = 10,
        filter: Filter | None = None,
        exact: bool = False,
        vectors: bool = False,
    ) -> list[Hit]:
        """Returns the best matches, best first.

        Combining `text` with `query` or `vector` runs a hybrid search.

        Args:
            collection: The name of the collection.
            query: A text that the collection's embedder converts to the query vector.
            vector: The query vector, instead of `query`.
            text: The terms and quoted phrases of a full-text search.
            limit: The maximum number of hits, 1 to 1,000.
            filter: A filter that the documents must match.
            exact: Whether to compare all vectors instead of using the approximate index.
            vectors: Whether to return the vectors of the documents.
        """
        body = _filter(filter) | {
            "query": query,
            "vector": None if vector is None else [float(number) for number in vector],
            "text": text,
            "limit": limit,
            "exact": exact,
            "vectors": vectors,
        }
        path = f"{_path(collection)}/search"
        found = await self._calls.read(path, body=body, slow=True)
        return [Hit(Document._from_json(hit), hit["score"]) for hit in found["hits"]]


def _path(collection: str) -> str:
    # A proxy that normalizes the path would turn these into a request for something else.
    if collection in ("", ".", "..") or "/" in collection:
        raise ValueError(f"invalid collection name {collection!r}")
    return f"/v1/collections/{quote(collection)}"


def _filter(filter: Filter | None) -> Json:
    return {} if filter is None else {"filter": dict(filter)}


def _written(result: Json) -> WriteResult:
    return WriteResult(int(result["revision"]), result["token"])
