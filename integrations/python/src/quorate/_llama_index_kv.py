"""LlamaIndex's key-value store interface on Quorate's keys."""

import gzip
import json
from asyncio import to_thread
from urllib.parse import quote

from llama_index.core.storage.kvstore.types import DEFAULT_COLLECTION, BaseKVStore

from ._calls import later_step
from ._metadata import to_json
from ._schema import MAX_VALUE_BYTES, check_limit
from ._transport import Json
from ._values import string
from ._vector_store import blocking
from .client import Client
from .errors import Outcome, TooLargeError
from .transactions import Op

_MAX_KEY_BYTES = 4096
_PUTS_PER_TRANSACTION = 500


class QuorateKVStore(BaseKVStore):
    """Stores dicts as JSON under the keys `PREFIX + COLLECTION + ":" + KEY`. Thread-safe.

    It can back a `KVDocumentStore` or a `KVIndexStore`. A value above 1 MiB is compressed with
    gzip, and raises `ValueError` if it is still too large.

    Args:
        client: The client, whose timeout, consistency level and write concern apply.
        prefix: The prefix of all keys, on which the user needs read and write permission.
    """

    def __init__(self, client: Client, prefix: str) -> None:
        self._client = blocking(client)
        self._prefix = string("prefix", prefix)

    def put(self, key: str, val: Json, collection: str = DEFAULT_COLLECTION) -> None:
        self._client.put(self._key(collection, key), _encode(key, val))

    def put_all(
        self,
        kv_pairs: list[tuple[str, Json]],
        collection: str = DEFAULT_COLLECTION,
        batch_size: int = 1,
    ) -> None:
        """Validates all pairs, and writes them in large transactions regardless of `batch_size`."""
        encoded = {self._key(collection, key): _encode(key, value) for key, value in kv_pairs}
        batches: list[list[Op]] = []
        size = 0
        for key, value in encoded.items():
            added = len(key) + len(value)
            if (
                not batches
                or len(batches[-1]) == _PUTS_PER_TRANSACTION
                or size + added > MAX_VALUE_BYTES
            ):
                batches.append([])
                size = 0
            batches[-1].append(Op.put(key, value))
            size += added
        for number, batch in enumerate(batches):
            with later_step(number > 0):
                self._write(batch)

    def _write(self, batch: list[Op]) -> None:
        try:
            self._client.transaction(then=batch)
        except TooLargeError as error:
            # If the cluster keeps previous values, the replaced ones count against the limit too.
            if len(batch) == 1 or error.outcome is not Outcome.NOT_APPLIED:
                raise
            self._write(batch[: len(batch) // 2])
            with later_step():
                self._write(batch[len(batch) // 2 :])

    def get(self, key: str, collection: str = DEFAULT_COLLECTION) -> Json | None:
        found = self._client.get(self._key(collection, key))
        return None if found is None else _decode(found.value)

    def get_all(self, collection: str = DEFAULT_COLLECTION) -> dict[str, Json]:
        prefix = self._key(collection, "").decode()
        return {kv.key.removeprefix(prefix): _decode(kv.value) for kv in self._client.scan(prefix)}

    def delete(self, key: str, collection: str = DEFAULT_COLLECTION) -> bool:
        return bool(self._client.delete(self._key(collection, key)).deleted)

    async def aput(self, key: str, val: Json, collection: str = DEFAULT_COLLECTION) -> None:
        await to_thread(self.put, key, val, collection)

    async def aput_all(
        self,
        kv_pairs: list[tuple[str, Json]],
        collection: str = DEFAULT_COLLECTION,
        batch_size: int = 1,
    ) -> None:
        await to_thread(self.put_all, kv_pairs, collection)

    async def aget(self, key: str, collection: str = DEFAULT_COLLECTION) -> Json | None:
        return await to_thread(self.get, key, collection)

    async def aget_all(self, collection: str = DEFAULT_COLLECTION) -> dict[str, Json]:
        return await to_thread(self.get_all, collection)

    async def adelete(self, key: str, collection: str = DEFAULT_COLLECTION) -> bool:
        return await to_thread(self.delete, key, collection)

    def _key(self, collection: str, key: str) -> bytes:
        # Quoting removes colons, so that no collection's prefix begins with that of another.
        encoded = f"{self._prefix}{quote(collection)}:{key}".encode(errors="surrogateescape")
        check_limit(f"the key of {key!r:.80}", len(encoded), "bytes", _MAX_KEY_BYTES)
        return encoded


def _encode(key: str, value: Json) -> bytes:
    data = json.dumps(to_json(value), ensure_ascii=False).encode()
    if len(data) > MAX_VALUE_BYTES:
        data = gzip.compress(data)
    if len(data) > MAX_VALUE_BYTES:
        raise ValueError(
            f"the value of {key!r} has {len(data)} bytes after compression, but at most"
            f" {MAX_VALUE_BYTES} are allowed; if it is a document, split it, or run the pipeline"
            " with store_doc_text=False"
        )
    return data


def _decode(data: bytes) -> Json:
    return dict(json.loads(data if data.startswith(b"{") else gzip.decompress(data)))
