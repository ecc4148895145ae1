"""Checks documents against the server's limits, so that a batch fails before it is embedded.

test_langchain.py compares each limit with the server's.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from ._metadata import to_fields
from ._values import decode_vector, encode_vector, wrong_type
from .models import Document

MAX_VALUE_BYTES = 1 << 20
MAX_INDEXES = 16
_MAX_ID_BYTES = 512
_MAX_NAME_BYTES = 256
_MAX_DEPTH = 16
_MAX_LIST_VALUES = 1000
_MAX_VALUES = 100_000
_MAX_INDEXED_VALUES = 256
_MAX_DIMENSION = 4096
# The square root of the smallest normal 32-bit float.
_MIN_NORM = 2.0**-63


@dataclass(frozen=True)
class Schema:
    """The settings of a collection that determine which documents are valid."""

    text_field: str
    indexes: Sequence[str]
    dimension: int
    """The number of dimensions, or 0 if the collection does not exist yet."""

    def document(self, id: str, text: str, metadata: Mapping[str, Any]) -> Document:
        """Returns a valid document without a vector, or raises `ValueError` or `TypeError`."""
        if not isinstance(metadata, Mapping):
            raise wrong_type("metadata", "a dict", metadata)
        fields = to_fields(metadata)
        if self.text_field in fields:
            raise ValueError(
                f'metadata key "{self.text_field}" is reserved for the text; rename it, or set'
                " another text_field"
            )
        fields[self.text_field] = text
        if not id:
            raise ValueError("the ID must not be empty")
        check_limit("the ID", len(id.encode()), "bytes", _MAX_ID_BYTES)
        check_limit("the metadata", _check_fields(fields, "", 0), "values", _MAX_VALUES)
        indexed = sum(_count_scalars(fields, path) for path in self.indexes)
        check_limit("the metadata", indexed, "values in indexed fields", _MAX_INDEXED_VALUES)
        document = Document(id, fields)
        _check_size(document, self.dimension)
        return document

    def check_vectors(self, documents: Sequence[Document]) -> int:
        """Checks the vectors that were added to valid documents, and returns their dimension."""
        dimension = self.dimension
        for position, document in enumerate(documents):
            name = f'the embedding of "{document.id}"'
            with in_batch(position):
                vector = decode_vector(encode_vector(name, document.vector))
                if not vector:
                    raise ValueError(f"{name} is empty")
                check_limit(name, len(vector), "dimensions", _MAX_DIMENSION)
                dimension = dimension or len(vector)
                if len(vector) != dimension:
                    raise ValueError(f"{name} has {len(vector)} dimensions instead of {dimension}")
                if not _MIN_NORM <= math.hypot(*vector) < math.inf:
                    raise ValueError(f"{name} must be finite and not zero")
                if not self.dimension:
                    _check_size(document, dimension)
        return dimension


@contextmanager
def in_batch(position: int, id: object = None) -> Iterator[None]:
    """Adds the position and ID of a document to the error that rejects it."""
    try:
        yield
    except (TypeError, ValueError) as error:
        name = f"the document at index {position}" + (f" (ID {id!r:.80})" if id else "")
        kind = TypeError if isinstance(error, TypeError) else ValueError
        raise kind(f"{name} is invalid, so its batch was not written: {error}") from error


def check_limit(name: str, found: int, unit: str, limit: int) -> None:
    if found > limit:
        raise ValueError(f"{name} has {found} {unit}, but at most {limit} are allowed")


def _check_fields(fields: dict[str, Any], prefix: str, depth: int) -> int:
    """Checks names, lists and nesting, and returns the number of values."""
    for name in fields:
        check_limit(f'the name "{prefix}{name:.64}"', len(name.encode()), "bytes", _MAX_NAME_BYTES)
    return sum(_check_value(value, prefix + name, depth) for name, value in fields.items())


def _check_value(value: Any, field: str, depth: int) -> int:
    if depth > _MAX_DEPTH:
        raise ValueError(f'field "{field}" is nested more than {_MAX_DEPTH} levels deep')
    if isinstance(value, dict):
        return 1 + _check_fields(value, f"{field}.", depth + 1)
    if isinstance(value, list):
        check_limit(f'field "{field}"', len(value), "values", _MAX_LIST_VALUES)
        return 1 + sum(_check_value(each, field, depth + 1) for each in value)
    return 1


def _count_scalars(fields: dict[str, Any], path: str) -> int:
    """Counts the values that an index on a dotted path contains."""

    def elements(name: str) -> list[Any]:
        value = fields.get(name, [])
        return value if isinstance(value, list) else [value]

    count = sum(not isinstance(each, dict | list) for each in elements(path))
    first, _, rest = path.partition(".")
    objects = [each for each in elements(first) if rest and isinstance(each, dict)]
    return count + sum(_count_scalars(each, rest) for each in objects)


def _check_size(document: Document, dimension: int) -> None:
    """Checks the size of the message `Document` in document.proto, to which the limit applies."""
    size = _size(document.id) + _size(document.metadata) + _delimited(4 * dimension)
    check_limit("the document", size, "bytes", MAX_VALUE_BYTES)


def _size(value: Any) -> int:
    match value:
        case str():
            return _delimited(len(value.encode()))
        case int():
            return 1 + _varint((value << 1) ^ (value >> 63))
        case float():
            return 9
        case list():
            return _delimited(sum(_delimited(_size(each)) for each in value))
        case dict():
            fields = (_size(name) + _delimited(_size(each)) for name, each in value.items())
            return _delimited(sum(map(_delimited, fields)))
    return 0


def _delimited(length: int) -> int:
    return 1 + _varint(length) + length


def _varint(number: int) -> int:
    return max(1, (number.bit_length() + 6) // 7)
