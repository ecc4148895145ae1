"""Converts the metadata that document loaders produce, which the client itself would reject."""

import base64
import dataclasses
import sys
from collections.abc import Collection, Iterable, Mapping
from numbers import Number
from typing import Any

from ._values import MAX_DEPTH, json_value


def well_formed(text: str) -> str:
    """Replaces unpaired surrogates, which are common in text that was extracted from a PDF."""
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def to_json(value: Any, field: str = "", depth: int = 0) -> Any:
    """Converts a value as the client does, or else to its closest JSON form."""
    if depth > MAX_DEPTH:
        raise ValueError(f'field "{field}" is nested more than {MAX_DEPTH} levels deep')
    if isinstance(value, str):
        return well_formed(value)
    if value is None or type(value) in (int, bool):
        return value
    if isinstance(value, bytes | bytearray | memoryview):
        try:
            return bytes(value).decode()
        except UnicodeDecodeError:
            return base64.b64encode(value).decode()
    if dataclasses.is_dataclass(type(value)):
        value = {each.name: getattr(value, each.name) for each in dataclasses.fields(value)}
    elif hasattr(type(value), "model_dump"):
        value = value.model_dump(by_alias=True)
    elif (pandas := sys.modules.get("pandas")) and isinstance(value, pandas.DataFrame):
        value = value.to_numpy()
    if isinstance(value, Mapping):
        named = _distinct((str(to_json(key, field)), each) for key, each in value.items())
        prefix = f"{field}." if field else ""
        return {name: to_json(each, prefix + name, depth + 1) for name, each in named.items()}
    if isinstance(value, Collection) and getattr(value, "ndim", 1) > 0:
        return [to_json(each, field, depth + 1) for each in value]
    try:
        return json_value(field, value)
    except (TypeError, ValueError):
        if isinstance(value, Number) and value != value:
            return None
        if callable(value) or str(value) == object.__repr__(value):
            raise
        return well_formed(str(value))


def to_fields(metadata: Mapping[Any, Any]) -> dict[str, Any]:
    """Converts metadata to JSON whose names and integers the server accepts."""
    return _distinct((field_name(name), _stored(each)) for name, each in to_json(metadata).items())


def field_name(key: str) -> str:
    """Returns the name of the top-level field that stores a metadata key."""
    return well_formed(f"_{key}" if key[:1] in ("", "$") else key)


def operand(value: Any) -> Any:
    """Converts a value that a filter tests for equality, so that it equals the stored value."""
    if isinstance(value, list | tuple | set | frozenset):
        return [operand(each) for each in value]
    # The client rejects other objects, such as a regular expression, which would match nothing.
    has_text = any("__str__" in vars(base) for base in type(value).__mro__[:-1])
    return _stored(to_json(value)) if has_text or isinstance(value, Number) else value


def _stored(value: Any) -> Any:
    if isinstance(value, dict):
        return _distinct((name or "_", _stored(each)) for name, each in value.items())
    if isinstance(value, list):
        return [_stored(each) for each in value]
    return str(value) if isinstance(value, int) and not -(2**63) <= value < 2**63 else value


def _distinct(pairs: Iterable[tuple[str, Any]]) -> dict[str, Any]:
    fields = {}
    for name, value in pairs:
        if name in fields:
            raise ValueError(f'two metadata keys would be stored as "{name}"; rename one of them')
        fields[name] = value
    return fields
