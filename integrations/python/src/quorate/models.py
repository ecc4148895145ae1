"""The values that calls return. All of them are immutable."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Self

from ._json import decode, decode_key, optional_int
from ._transport import Json, without_none
from ._values import decode_vector, document_id, encode_vector, json_object, string, wrong_type


@dataclass(frozen=True)
class KeyValue:
    """A key with its value and metadata.

    Attributes:
        key: The key. Bytes that are not UTF-8 appear as surrogate escapes, as in file names.
        value: The value, which is empty if only keys were requested.
        revision: The revision of the last write. Revisions increase and are never reused.
        create_revision: The revision of the write that created the key.
        version: The number of writes since the key was created.
        lease_id: The ID of the key's lease, if it has one.
        ttl: The remaining time to live in seconds, if the key has one.
    """

    key: str
    value: bytes
    revision: int
    create_revision: int
    version: int
    lease_id: int | None = None
    ttl: float | None = None

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        return cls(
            decode_key(fields),
            decode(fields, "value"),
            int(fields["revision"]),
            int(fields.get("create_revision", 0)),
            fields.get("version", 0),
            optional_int(fields.get("lease_id")),
            fields["ttl_ms"] / 1000 if "ttl_ms" in fields else None,
        )

    @classmethod
    def _optional(cls, fields: Json | None) -> Self | None:
        return None if fields is None else cls._from_json(fields)


@dataclass(frozen=True)
class WriteResult:
    """The acknowledgment of a write.

    Attributes:
        revision: The revision of the write, or 0 if it changed nothing.
        observed_revision: The revision of the state right after the write, even if it changed
            nothing. A watch that starts at the next revision receives exactly the later changes.
        token: A consistency token. A read with `with_options(token=token)` sees this write.
    """

    revision: int
    observed_revision: int
    token: str


@dataclass(frozen=True)
class PutResult(WriteResult):
    """The result of a put: the key's new version, and the replaced record if it was requested."""

    version: int
    previous: KeyValue | None


@dataclass(frozen=True)
class DeleteResult(WriteResult):
    """The result of a delete: whether the key existed, and its record if it was requested."""

    deleted: bool
    previous: KeyValue | None


@dataclass(frozen=True)
class InsertTextResult(WriteResult):
    """The result of `insert_text`, with the ID of the new document."""

    id: str


@dataclass(frozen=True)
class OpResult:
    """The result of one operation in a transaction.

    Attributes:
        kv: The record that a get found, or the previous record if a put or delete requested it.
        deleted: The number of keys or documents that were deleted.
        more: Whether keys remain after a `delete_prefix`, or beyond the limit of a `get_range`.
        kvs: The records that a `get_range` found.
        count: The number of keys that `count_keys` counted or `get_range` returned.
        succeeded: Whether all comparisons of a nested transaction held. None for other operations.
        results: The results of the operations that a nested transaction ran.
    """

    kv: KeyValue | None = None
    deleted: int = 0
    more: bool = False
    kvs: Sequence[KeyValue] = ()
    count: int = 0
    succeeded: bool | None = None
    results: Sequence["OpResult"] = ()


@dataclass(frozen=True)
class TransactionResult(WriteResult):
    """The result of a transaction: whether all comparisons held, and each operation's result."""

    succeeded: bool
    results: Sequence[OpResult]


@dataclass(frozen=True)
class LeaseInfo:
    """The ID of a lease, its time to live, and the time until it expires, in seconds."""

    id: int
    ttl: float
    remaining: float

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        return cls(int(fields["lease_id"]), fields["ttl_ms"] / 1000, fields["remaining_ms"] / 1000)


@dataclass(frozen=True)
class Holder:
    """The holder of a lock or the leader of an election, with the value that it has published."""

    value: bytes
    fencing_token: int

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()


@dataclass(frozen=True)
class Embedder:
    """An embedding service with an OpenAI-compatible API.

    Attributes:
        url: The URL of the embeddings endpoint, as the nodes reach it.
        model: The name of the model.
        field: The metadata field that stores each document's text.
    """

    url: str
    model: str = ""
    field: str = "text"


@dataclass(frozen=True)
class RecallEstimate:
    """The recall that the responding node has measured for recent approximate searches.

    Attributes:
        value: The mean fraction of an exact search's hits that were found, from 0 to 1.
        samples: The number of searches that the mean is based on, from 1 to 200.
    """

    value: float
    samples: int


@dataclass(frozen=True)
class CollectionInfo:
    """The definition of a collection, and its number of documents."""

    name: str
    """The collection's own name, also if it was requested through an alias."""
    aliases: Sequence[str]
    dimension: int
    metric: str
    indexes: Sequence[str]
    building_indexes: Sequence[str]
    text_fields: Sequence[str]
    language: str | None
    embedder: Embedder | None
    candidates: int
    quantization: str
    documents: int
    recall: RecallEstimate | None

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        embedder = fields.get("embedder")
        recall = fields.get("recall")
        return cls(
            fields["name"],
            fields.get("aliases", []),
            fields.get("dimension", 0),
            fields.get("metric", "cosine"),
            fields.get("indexes", []),
            fields.get("building_indexes", []),
            fields.get("text_fields", []),
            fields.get("language"),
            embedder and Embedder(embedder["url"], embedder.get("model", ""), embedder["field"]),
            fields.get("candidates", 0),
            fields.get("quantization", "auto"),
            fields.get("documents", 0),
            recall and RecallEstimate(recall["value"], recall["samples"]),
        )


@dataclass(frozen=True)
class Document:
    """A document, as it is written or read.

    Attributes:
        id: The ID, 1 to 512 bytes in UTF-8. A write converts an integer or a UUID to a string.
        metadata: The JSON fields, which may be nested. A write also converts NumPy and pandas
            values, dates, times with a date, UUIDs, decimals and enums.
        vector: The vector, or None if the document has none or it was not requested. A write also
            accepts an array of the shape (dimension,), and rounds to 32-bit floats.
        text: For a write, a text to store in the embedder's field and to compute the vector from.
        revision: The revision of the last write, for a document that was read.
        vector_omitted: Whether the stored vector was left out of a read. Writing such a document
            back is rejected, because it would erase the vector.
    """

    id: str
    metadata: Mapping[str, Any] = field(default_factory=dict)
    vector: Sequence[float] | None = None
    text: str | None = None
    revision: int = 0
    vector_omitted: bool = False

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        return cls(
            fields["id"],
            fields.get("metadata", {}),
            decode_vector(fields["vector_base64"]) if "vector_base64" in fields else None,
            revision=int(fields.get("revision", 0)),
            vector_omitted=fields.get("vector_omitted", False),
        )

    @staticmethod
    def _to_json(document: "Document") -> Json:
        if not isinstance(document, Document):
            raise wrong_type("each of documents", "a Document", document)
        id, vector, text = document_id(document.id), document.vector, document.text
        if document.vector_omitted and vector is None and text is None:
            raise ValueError(
                f'document "{id}" was read without its vector, which writing it back would'
                " erase; use update_document, or read it with get_document"
            )
        try:
            fields = {
                "id": id,
                "metadata": json_object("metadata", document.metadata),
                "vector_base64": None if vector is None else encode_vector("vector", vector),
                "text": None if text is None else string("text", text),
            }
        except (TypeError, ValueError) as error:
            error.add_note(f'in document "{id}"')
            raise
        return without_none(fields)


@dataclass(frozen=True)
class Hit:
    """One result of a search. A higher score is a better match."""

    document: Document
    score: float


@dataclass(frozen=True)
class QueryExplanation:
    """How a node found the documents that match a filter.

    Attributes:
        plan: The plan, such as "collection scan". The wording may change.
        documents_examined: The number of documents read to evaluate the filter and the order.
        index_entries_examined: The number of index entries read, including abandoned plans.
    """

    plan: str
    documents_examined: int
    index_entries_examined: int

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        return cls(fields["plan"], fields["documents_examined"], fields["index_entries_examined"])


@dataclass(frozen=True)
class SearchExplanation:
    """How a node executed a search.

    Attributes:
        method: "exact_scan", "graph", "quantized_graph", or "text" if no vectors were searched.
        reason: Why the node chose that method. The wording may change.
        vectors_compared: The number of comparisons, including those of an abandoned graph search.
        candidates: The initial size of the candidate list, or 0 if no graph was searched.
        filter: How the filter was evaluated, or None if the search had no filter.
    """

    method: str
    reason: str
    vectors_compared: int
    candidates: int
    filter: QueryExplanation | None

    @classmethod
    def _from_json(cls, fields: Json) -> Self:
        return cls(
            fields["method"],
            fields["reason"],
            fields["vectors_compared"],
            fields["candidates"],
            QueryExplanation._from_json(fields["filter"]) if "filter" in fields else None,
        )


class SearchResult(list[Hit]):
    """The list of the hits of a search, best first.

    Attributes:
        explanation: How the search was executed, or None unless `explain` was set.
    """

    explanation: SearchExplanation | None = None


@dataclass(frozen=True)
class WatchEvent:
    """One change that a watch reports.

    Attributes:
        type: The cause. "drop" means that the watched collection was dropped, and
            "snapshot_complete" that all existing data has been reported.
        revision: The revision of the write. The events of one transaction share it.
        cursor: The position after this event, from which a new watch can resume.
        kv: The key's record, which has no value after a removal. None for other events.
        document: The document without its vector. None for other events.
        last_in_transaction: Whether this is the last matching event of its transaction.
        snapshot: Whether the event reports existing data instead of a change.
        previous: The record that the change replaced or removed, if the watch requested it.
    """

    type: Literal["put", "delete", "expire", "drop", "snapshot_complete"]
    revision: int
    cursor: str
    kv: KeyValue | None = None
    document: Document | None = None
    last_in_transaction: bool = True
    snapshot: bool = False
    previous: KeyValue | None = None
