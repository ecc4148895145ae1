"""The operations on keys."""

import base64
from collections.abc import AsyncIterator, Iterable

from ._calls import Calls, deletion
from ._json import decimal, decode, encode, key_range, key_ttl, receipt, to_bytes
from ._transport import Json
from ._values import optional_integer
from .errors import NotFoundError
from .models import DeleteResult, KeyValue, OpResult, PutResult, TransactionResult
from .transactions import Compare, Op

_PAGE_SIZE = 1000
_COUNT_PAGE_SIZE = 100_000


class KeyMethods:
    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    async def get(self, key: str | bytes, *, at_revision: int | None = None) -> KeyValue | None:
        """Returns the record of a key, or None if the key does not exist.

        Args:
            key: The key to read.
            at_revision: Reads the state at this recent revision. The cluster needs the setting
                `watch.previous_values`.

        Raises:
            CursorExpiredError: The state at that revision is not retained, or was rolled back.
            FutureRevisionError: The revision is higher than the current one.
        """
        query = encode("key", key) | {"at_revision": decimal("at_revision", at_revision, 1)}
        try:
            return KeyValue._from_json(await self._calls.read("/v1/key", query))
        except NotFoundError as error:
            if error.node is None:
                raise  # The route is missing, which says nothing about the key.
            return None

    async def get_many(self, keys: Iterable[str | bytes]) -> list[KeyValue | None]:
        """Reads up to 1,000 keys from one snapshot, and returns one result for each, in order."""
        if isinstance(keys, str | bytes):
            raise TypeError("expected a list of keys; use get for a single key")
        wanted = [to_bytes("key", key) for key in keys]
        body = {"keys_base64": [base64.b64encode(key).decode() for key in wanted]}
        result = await self._calls.read("/v1/batch-get", body=body)
        found = {decode(item, "key"): item for item in result["items"]}
        return [KeyValue._optional(found.get(key)) for key in wanted]

    async def put(
        self,
        key: str | bytes,
        value: str | bytes,
        *,
        ttl: float | None = None,
        lease_id: int | None = None,
        if_revision: int | None = None,
        if_version: int | None = None,
        if_absent: bool = False,
        return_previous: bool = False,
    ) -> PutResult:
        """Stores a value under a key, replacing any existing value and time to live.

        Args:
            key: 1 to 16,384 bytes. A string is encoded as UTF-8.
            value: At most 1.5 MiB.
            ttl: The seconds after which the key is deleted.
            lease_id: The ID of a lease with which the key is deleted.
            if_revision: Writes only if the key has this revision, which is 0 if it does not
                exist. This is the recommended form of compare-and-set.
            if_version: Writes only if the key has this version.
            if_absent: Writes only if the key does not exist.
            return_previous: Whether the result includes the replaced record.

        Raises:
            PreconditionFailedError: A condition does not hold. Nothing was written.
        """
        body = {
            **encode("value", value),
            "ttl_ms": key_ttl(ttl),
            "lease_id": decimal("lease_id", lease_id, 1),
            "if_revision": decimal("if_revision", if_revision),
            "if_version": optional_integer("if_version", if_version),
            "if_absent": if_absent or None,
            "return_previous": return_previous or None,
        }
        return await self._calls.write(_put_result, "PUT", "/v1/key", encode("key", key), body)

    async def delete(
        self,
        key: str | bytes,
        *,
        if_revision: int | None = None,
        if_version: int | None = None,
        return_previous: bool = False,
    ) -> DeleteResult:
        """Deletes a key if it exists. The options are those of `put`."""
        query = {
            **encode("key", key),
            "if_revision": decimal("if_revision", if_revision),
            "if_version": optional_integer("if_version", if_version),
            "return_previous": return_previous or None,
        }
        return await self._calls.write(_delete_result, "DELETE", "/v1/key", query)

    async def delete_prefix(self, prefix: str | bytes) -> int:
        """Deletes the keys that start with a non-empty prefix, and returns their number.

        The keys are deleted in chunks of up to 1,000, each of which is atomic.
        """
        if not prefix:
            raise ValueError("prefix must not be empty, because it would match every key")
        return await self._calls.delete_in_chunks(
            lambda calls: calls.write(deletion, "DELETE", "/v1/keys", encode("prefix", prefix))
        )

    async def scan(
        self,
        prefix: str | bytes | None = None,
        *,
        start: str | bytes | None = None,
        end: str | bytes | None = None,
        limit: int | None = None,
        keys_only: bool = False,
        descending: bool = False,
        snapshot: bool = False,
        at_revision: int | None = None,
    ) -> AsyncIterator[KeyValue]:
        """Iterates over keys in order, fetching one page at a time.

        Args:
            prefix: Selects the keys that start with it. It cannot be combined with a range.
            start: The first key of the range, inclusive.
            end: The end of the range, exclusive.
            limit: The maximum total number of keys.
            keys_only: Whether to omit the values.
            descending: Whether to return the same range from its last key to its first.
            snapshot: Whether all pages show the same state. The scan then raises
                `PageExpiredError` if its node fails, or if the caller is too slow.
            at_revision: Reads the state at this recent revision, as for `get`.
        """
        query = key_range(prefix, start, end)
        query |= {"keys_only": keys_only or None, "snapshot": snapshot or None}
        query["descending"] = descending or None
        query["at_revision"] = decimal("at_revision", at_revision, 1)
        limit = optional_integer("limit", limit)
        while limit is None or limit > 0:
            query["limit"] = min(limit or _PAGE_SIZE, _PAGE_SIZE)
            page = await self._calls.read("/v1/keys", query)
            for item in page["items"]:
                yield KeyValue._from_json(item)
            if not page.get("next_page"):
                return
            query["page"] = page["next_page"]
            if limit is not None:
                limit -= len(page["items"])

    async def count_keys(
        self,
        prefix: str | bytes | None = None,
        *,
        start: str | bytes | None = None,
        end: str | bytes | None = None,
        at_revision: int | None = None,
    ) -> int:
        """Counts the keys that `scan` would return, from one snapshot, without transferring them.

        A large range is counted in pages, and the timeout applies to each page.

        Raises:
            PageExpiredError: The snapshot was lost between two pages. Repeat the call.
        """
        query = key_range(prefix, start, end)
        query |= {"count_only": True, "snapshot": True, "limit": _COUNT_PAGE_SIZE}
        query["at_revision"] = decimal("at_revision", at_revision, 1)
        total = 0
        while True:
            page = await self._calls.read("/v1/keys", query, slow=True)
            total += int(page["count"])
            if not page.get("next_page"):
                return total
            query["page"] = page["next_page"]

    async def transaction(
        self,
        compares: Iterable[Compare] = (),
        then: Iterable[Op] = (),
        otherwise: Iterable[Op] = (),
    ) -> TransactionResult:
        """Atomically applies `then` if all comparisons hold, and `otherwise` if any does not.

        A failed comparison is not an error: check `succeeded` in the result. A transaction has at
        most 16,384 comparisons and operations, and at most 3.5 MiB.
        """
        body = Op.transaction(compares, then, otherwise)._json["transaction"]
        return await self._calls.write(_transaction_result, "POST", "/v1/transactions", body=body)


def _put_result(result: Json) -> PutResult:
    previous = KeyValue._optional(result.get("previous"))
    return PutResult(*receipt(result), result["version"], previous)


def _delete_result(result: Json) -> DeleteResult:
    previous = KeyValue._optional(result.get("previous"))
    return DeleteResult(*receipt(result), result["deleted"], previous)


def _transaction_result(result: Json) -> TransactionResult:
    results = [_op_result(each) for each in result["results"]]
    return TransactionResult(*receipt(result), result["succeeded"], results)


def _op_result(result: Json) -> OpResult:
    ((kind, fields),) = result.items()
    record = fields if kind == "get" and fields["found"] else fields.get("previous")
    return OpResult(
        KeyValue._optional(record),
        int(fields.get("deleted", 0)),
        fields.get("more", False),
        tuple(KeyValue._from_json(item) for item in fields.get("items", ())),
        fields.get("count", 0),
        fields.get("succeeded"),
        tuple(_op_result(each) for each in fields.get("results", ())),
    )
