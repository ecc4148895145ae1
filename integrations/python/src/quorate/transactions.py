"""The comparisons and operations from which transactions are built."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal, Self

from ._json import decimal, encode, millis, options
from ._transport import Json, without_none
from ._values import DocumentId, document_ids, json_object, string, strings
from .models import Document

Relation = Literal["=", "!=", "<", ">"]


@dataclass(frozen=True)
class Compare:
    """A condition of a transaction. The revisions and the version of an absent key are 0."""

    _json: Json

    @classmethod
    def _of(cls, key: str | bytes, relation: Relation, operand: Json) -> Self:
        return cls(options({**encode("key", key), "is": relation, **operand}))

    @classmethod
    def revision(cls, key: str | bytes, revision: int, relation: Relation = "=") -> Self:
        """Compares the revision of the key's last write."""
        return cls._of(key, relation, {"revision": decimal(revision)})

    @classmethod
    def create_revision(cls, key: str | bytes, revision: int, relation: Relation = "=") -> Self:
        """Compares the revision of the write that created the key."""
        return cls._of(key, relation, {"create_revision": decimal(revision)})

    @classmethod
    def version(cls, key: str | bytes, version: int, relation: Relation = "=") -> Self:
        """Compares the key's version, which starts again at 1 if the key is recreated."""
        return cls._of(key, relation, {"version": version})

    @classmethod
    def value(cls, key: str | bytes, value: str | bytes, relation: Relation = "=") -> Self:
        """Compares the key's value. The comparison fails if the key is absent."""
        return cls._of(key, relation, encode("value", value))

    @classmethod
    def exists(cls, key: str | bytes, exists: bool = True) -> Self:
        """Requires that the key exists, or that it does not."""
        return cls._of(key, "=", {"exists": exists})

    def in_collection(self, collection: str) -> "Compare":
        """Returns the same comparison for the document whose ID is this comparison's key."""
        return Compare({**self._json, "collection": string("collection", collection)})


@dataclass(frozen=True)
class Op:
    """An operation in a transaction. The arguments are those of the client's methods."""

    _json: Json

    @classmethod
    def put(
        cls,
        key: str | bytes,
        value: str | bytes,
        *,
        ttl: float | None = None,
        lease: int | None = None,
        return_previous: bool = False,
    ) -> Self:
        """Stores a value under a key."""
        rest = options(
            {"ttl_ms": millis(ttl), "lease": decimal(lease), "previous": return_previous}
        )
        return cls({"put": encode("key", key) | encode("value", value) | without_none(rest)})

    @classmethod
    def get(cls, key: str | bytes) -> Self:
        """Reads a key, and sees the earlier operations of the transaction."""
        return cls({"get": encode("key", key)})

    @classmethod
    def delete(cls, key: str | bytes, *, return_previous: bool = False) -> Self:
        """Deletes a key."""
        return cls({"delete": options({**encode("key", key), "previous": return_previous})})

    @classmethod
    def delete_prefix(cls, prefix: str | bytes) -> Self:
        """Deletes up to 1,000 keys that start with a non-empty prefix."""
        return cls({"delete_range": encode("prefix", prefix)})

    @classmethod
    def upsert_documents(cls, collection: str, documents: Iterable[Document]) -> Self:
        """Creates or replaces documents, which cannot have a `text` to embed."""
        encoded = [Document._to_json(document) for document in documents]
        if any("text" in document for document in encoded):
            raise ValueError("a transaction cannot embed text; pass a vector instead")
        return cls(
            {
                "put_documents": {
                    "collection": string("collection", collection),
                    "documents": encoded,
                }
            }
        )

    @classmethod
    def update_documents(
        cls,
        collection: str,
        ids: Iterable[DocumentId],
        *,
        set: Mapping[str, Any] | None = None,
        unset: Iterable[str] = (),
    ) -> Self:
        """Sets and removes metadata fields of existing documents."""
        changes = {
            "ids": document_ids(ids),
            "set": json_object("set", {} if set is None else set),
            "unset": strings("unset", unset),
        }
        return cls(
            {"update_documents": {"collection": string("collection", collection), **changes}}
        )

    @classmethod
    def delete_documents(cls, collection: str, ids: Iterable[DocumentId]) -> Self:
        """Deletes documents by ID."""
        return cls(
            {
                "delete_documents": {
                    "collection": string("collection", collection),
                    "ids": document_ids(ids),
                }
            }
        )
