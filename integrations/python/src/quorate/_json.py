"""Converts keys, values and durations to the forms that the HTTP API uses."""

import base64
import contextlib
import math
from typing import Any

from ._transport import Json
from ._values import integer, json_value, seconds, wrong_type

# JSON needs six bytes for a control character, so longer text could exceed the limit of a request.
_MAX_TEXT_BYTES = 1 << 20


def to_bytes(name: str, data: str | bytes) -> bytes:
    if not isinstance(data, str | bytes):
        raise wrong_type(name, "str or bytes", data)
    return data.encode(errors="surrogateescape") if isinstance(data, str) else data


def encode(name: str, data: str | bytes | None) -> Json:
    """Returns the field `name` for UTF-8 text, and `name_base64` for other or very long data."""
    if data is None:
        return {}
    raw = to_bytes(name, data)
    if len(raw) <= _MAX_TEXT_BYTES:
        with contextlib.suppress(UnicodeDecodeError):
            return {name: raw.decode()}
    return {f"{name}_base64": base64.b64encode(raw).decode()}


def key_range(
    prefix: str | bytes | None, start: str | bytes | None, end: str | bytes | None
) -> Json:
    return encode("prefix", prefix) | encode("start", start) | encode("end", end)


def decode(fields: Json, name: str) -> bytes:
    if f"{name}_base64" in fields:
        return base64.b64decode(fields[f"{name}_base64"])
    return str(fields.get(name, "")).encode()


def decode_key(fields: Json) -> str:
    return decode(fields, "key").decode(errors="surrogateescape")


def millis(duration: float) -> int:
    """Converts seconds, rounding up so that a positive duration never becomes zero."""
    return math.ceil(round(duration * 1000, 6))


def key_ttl(ttl: float | None) -> int | None:
    """Converts the time to live of a key to milliseconds."""
    return None if ttl is None else millis(seconds("ttl", ttl, 0.001))


def lease_ttl(ttl: float) -> float:
    return seconds("ttl", ttl, 1, 31 * 86_400)


def decimal(name: str, number: int | None, low: int = 0) -> str | None:
    """Formats a revision or a lease ID."""
    return None if number is None else str(integer(name, number, low))


def optional_int(value: Any) -> int | None:
    return None if value is None else int(value)


def options(fields: Json) -> Json:
    """Converts the single values of a request, such as a limit that NumPy has computed."""
    return {
        name: value if type(value) in (list, dict) else json_value(name, value)
        for name, value in fields.items()
    }


def receipt(result: Json) -> tuple[int, int, str]:
    """Returns the fields of a `WriteResult` from the response to a write."""
    return int(result["revision"]), int(result["observed_revision"]), result["token"]
