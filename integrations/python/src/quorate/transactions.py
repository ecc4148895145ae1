"""The comparisons and operations from which transactions are built."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal, Self

from ._json import decimal, encode, key_range, key_ttl, options
from ._transport import Json, without_none
from ._values import (
    DocumentId,
    document_ids,
    integer,
    json_object,
    optional_integer,
    string,
    strings,
)
from .models import Document

Relation = Literal["=", "!=", "<", ">"]


@dataclass(frozen=True)
class Compare:
    """A condition of a transaction. The revisions and the version of an absent key are 0."""

    _json: Json

    @classmethod
    def _of(cls, key: str | bytes, relation: Relation, operand: Json) -> Self:
        return cls(options({**encode("key", key), "relation": relation, **operand}))

    @classmethod
    def revision(cls, key: str | bytes, revision: int, relation: Relation = "=") -> Self:
        """Compares the revision of the key's last write."""
        return cls._of(key, relation, {"revision": decimal("revision", revision)})

    @classmethod
    def create_revision(cls, key: str | bytes, revision: int, relation: Relation = "=") -> Self:
        """Compares the revision of the write that created the key."""
        return cls._of(key, relation, {"create_revision": decimal("revision", revision)})

    @classmethod
    def version(cls, key: str | bytes, version: int, relation: Relation = "=") -> Self:
        """Compares the key's version, which starts again at 1 if the key is recreated."""
        return cls._of(key, relation, {"version": integer("version", version)})

    @classmethod
    def value(cls, key: str | bytes, value: str | bytes, relation: Relation = "=") -> Self:
        """Compares the key's value. The comparison fails if the key is absent."""
        return cls._of(key, relation, encode("value", value))

    @classmethod
    def exists(cls, key: str | bytes, exists: bool = True) -> Self:
        """Requires that the key exists, or that it does not."""
        return cls._of(key, "=", {"exists": exists})

    def with_prefix(self) -> "Compare":
        """Returns the same comparison for every key that starts with this comparison's key.

        If there are none, it is evaluated as for an absent key.
        """
        return Compare(self._rename_key("prefix"))

    def with_range_end(self, end: str | bytes) -> "Compare":
        """Works like `with_prefix` for the keys from this comparison's key to an exclusive end."""
        return Compare(self._rename_key("start") | encode("end", end))

    def _rename_key(self, name: str) -> Json:
        names = {"key": name, "key_base64": f"{name}_base64"}
        if names.keys().isdisjoint(self._json):
            raise ValueError("the comparison already applies to a range")
        return {names.get(field, field): value for field, value in self._json.items()}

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
        lease_id: int | None = None,
        return_previous: bool = False,
    ) -> Self:
        """Stores a value under a key."""
        rest = options(
            {
                "ttl_ms": key_ttl(ttl),
                "lease_id": decimal("lease_id", lease_id, 1),
                "return_previous": return_previous,
            }
        )
        return cls({"put": encode("key", key) | encode("value", value) | without_none(rest)})

    @classmethod
    def get(cls, key: str | bytes) -> Self:
        """Reads a key, and sees the earlier operations of the transaction."""
        return cls({"get": encode("key", key)})

    @classmethod
    def get_range(
        cls,
        prefix: str | bytes | None = None,
        *,
        start: str | bytes | None = None,
        end: str | bytes | None = None,
        limit: int | None = None,
        keys_only: bool = False,
        descending: bool = False,
    ) -> Self:
        """Reads the keys that `scan` would return. If they are too many, the transaction fails."""
        limit = optional_integer("limit", limit, 1, 2**31 - 1)
        rest = options({"limit": limit, "keys_only": keys_only, "descending": descending})
        return cls({"get_range": key_range(prefix, start, end) | without_none(rest)})

    @classmethod
    def count_keys(
        cls,
        prefix: str | bytes | None = None,
        *,
        start: str | bytes | None = None,
        end: str | bytes | None = None,
    ) -> Self:
        """Counts the keys with a prefix or in a range."""
        return cls({"get_range": key_range(prefix, start, end) | {"count_only": True}})

    @classmethod
    def transaction(
        cls,
        compares: Iterable[Compare] = (),
        then: Iterable["Op"] = (),
        otherwise: Iterable["Op"] = (),
    ) -> Self:
        """Runs a nested transaction, whose comparisons see the state before the outermost one."""
        body = {
            "compares": [each._json for each in compares],
            "then": [each._json for each in then],
            "otherwise": [each._json for each in otherwise],
        }
        return cls({"transaction": body})

    @classmethod
    def delete(cls, key: str | bytes, *, return_previous: bool = False) -> Self:
        """Deletes a key."""
        return cls({"delete": options({**encode("key", key), "return_previous": return_previous})})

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
