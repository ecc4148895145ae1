"""Converts keys, values, durations and names to the forms that the HTTP API uses."""

import base64
import math
from collections.abc import Iterable
from typing import Any

from ._transport import Json


def to_bytes(name: str, data: str | bytes) -> bytes:
    if not isinstance(data, str | bytes):
        raise TypeError(f"{name} must be str or bytes; found {type(data).__name__}")
    return data.encode(errors="surrogateescape") if isinstance(data, str) else data


def encode(name: str, data: str | bytes | None) -> Json:
    """Returns the field `name` for UTF-8 text, and `name_base64` for other data."""
    if data is None:
        return {}
    raw = to_bytes(name, data)
    try:
        return {name: raw.decode()}
    except UnicodeDecodeError:
        return {f"{name}_base64": base64.b64encode(raw).decode()}


def decode(fields: Json, name: str) -> bytes:
    if f"{name}_base64" in fields:
        return base64.b64decode(fields[f"{name}_base64"])
    return str(fields.get(name, "")).encode()


def decode_key(fields: Json) -> str:
    return decode(fields, "key").decode(errors="surrogateescape")


def millis(seconds: float | None) -> int | None:
    """Converts a duration, rounding up so that a positive one never becomes zero."""
    return None if seconds is None else math.ceil(round(seconds * 1000, 6))


def decimal(number: int | None) -> str | None:
    """Formats a revision or a lease ID."""
    return None if number is None else str(number)


def optional_int(value: Any) -> int | None:
    return None if value is None else int(value)


def strings(values: Iterable[str]) -> list[str]:
    """Returns the strings as a list. A single string is rejected, not split into characters."""
    if isinstance(values, str):
        raise TypeError(f"expected a list of strings; found the string {values!r}")
    return list(values)
