"""Converts IDs, metadata, filters and vectors to JSON, with the same results as the Java client.

NumPy and pandas are never imported. A program that passes their values has already loaded them.
"""

import base64
import math
import struct
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Set
from datetime import UTC, date, datetime
from decimal import Decimal
from enum import Enum
from itertools import compress
from numbers import Integral, Real
from typing import Any, Protocol, cast
from uuid import UUID

DocumentId = str | int | UUID
"""The ID of a document. An integer or a UUID stands for its string form."""

# Stops the recursion into a value that contains itself. The server's limits are lower.
MAX_DEPTH = 32
# Ten years, which is the longest time to live of a key.
_MAX_SECONDS = 3653 * 86_400
_BINARY = (bytes, bytearray, memoryview)


class DataFrame(Protocol):
    """A pandas data frame."""

    @property
    def columns(self) -> Any: ...

    def notna(self) -> Any: ...


def wrong_type(name: str, expected: str, value: object) -> TypeError:
    return TypeError(f"{name} must be {expected}; found {type(value).__name__}")


def check_iterable(name: str, values: object) -> None:
    """Rejects what is not iterable, and strings, which would be split into characters."""
    if isinstance(values, (str, *_BINARY)) or not isinstance(values, Iterable):
        raise wrong_type(name, "a list or another iterable", values)
    if is_frame(values):
        error = wrong_type(name, "a list or another iterable of single items", values)
        raise TypeError(f"{error}; to write a pandas data frame, see upsert_vectors")


def is_frame(value: object) -> bool:
    """Returns whether a value is a data frame, whose iterator yields columns instead of rows."""
    return hasattr(type(value), "columns") and hasattr(value, "to_numpy")


def frame_rows(frame: Any) -> Iterator[dict[str, Any]]:
    """Returns the rows of a pandas frame without their missing values, which include NaN."""
    if not frame.columns.is_unique:
        raise ValueError(f"the columns must have distinct names; found {list(frame.columns)}")
    names = list(frame.columns)
    # Unlike to_dict, an array keeps the type float32, which json_value converts to a short decimal.
    rows = zip(frame.notna().to_numpy(), *(frame[name].array for name in names), strict=True)
    return (dict(compress(zip(names, row, strict=True), present)) for present, *row in rows)


def string(name: str, value: object) -> str:
    if not isinstance(value, str):
        raise wrong_type(name, "a string", value)
    return str.__str__(value)


def strings(name: str, values: Iterable[str]) -> list[str]:
    check_iterable(name, values)
    return [string(f"each of {name}", value) for value in values]


def integer(name: str, value: object, low: int = 0, high: int = 2**63 - 1) -> int:
    """Checks an integer against an inclusive range."""
    if isinstance(value, bool) or not isinstance(value, Integral):
        raise wrong_type(name, "an integer", value)
    if not low <= int(value) <= high:
        raise ValueError(f"{name} must be from {low} to {high}; found {value}")
    return int(value)


def optional_integer(name: str, value: object, low: int = 0, high: int = 2**63 - 1) -> int | None:
    return None if value is None else integer(name, value, low, high)


def seconds(name: str, value: Any, low: float = 0, high: float = _MAX_SECONDS) -> float:
    """Checks a duration against an inclusive range, which NaN is never in."""
    if isinstance(value, bool) or not isinstance(value, Real | float):
        raise wrong_type(name, "a number of seconds", value)
    if not low <= cast(float, value) <= high:
        raise ValueError(f"{name} must be from {low:.10g} to {high:.10g} seconds; found {value}")
    return float(value)


def optional_seconds(name: str, value: object) -> float | None:
    return None if value is None else seconds(name, value)


def finite(name: str, value: object) -> float:
    if isinstance(value, bool) or not isinstance(value, Real):
        raise wrong_type(name, "a number", value)
    if not abs(cast(float, value)) <= sys.float_info.max:
        raise ValueError(f"{name} must be a finite number; found {value}")
    return float(value)


def document_id(id: object) -> str:
    if isinstance(id, str):
        return str.__str__(id)
    if isinstance(id, bool) or not isinstance(id, Integral | UUID):
        raise wrong_type("a document ID", "a string, an integer or a UUID", id)
    return str(id if isinstance(id, UUID) else int(id))


def document_ids(ids: Iterable[DocumentId]) -> list[str]:
    check_iterable("ids", ids)
    return [document_id(id) for id in ids]


def encode_vector(name: str, vector: Any) -> str:
    """Returns a vector as little-endian 32-bit floats in base64."""
    expected = "a list or an array of numbers"
    if hasattr(vector, "__array__") and (numpy := sys.modules.get("numpy")):
        vector = numpy.asarray(vector)
        if vector.ndim != 1:
            raise ValueError(f"{name} must have the shape (dimension,); found {vector.shape}")
        if vector.dtype.kind in "fiu":
            return base64.b64encode(vector.astype("<f4", copy=False).tobytes()).decode()
        if vector.dtype.kind != "O":
            raise TypeError(f"{name} must be {expected}; found an array of {vector.dtype}")
    if isinstance(vector, (str, Mapping, Set, *_BINARY)) or not isinstance(vector, Iterable):
        raise wrong_type(name, expected, vector)
    numbers = tuple(vector)
    try:
        return base64.b64encode(struct.pack(f"<{len(numbers)}f", *numbers)).decode()
    except struct.error:
        found = ", ".join(sorted({type(number).__name__ for number in numbers}))
        raise TypeError(f"{name} must be {expected}; found elements of type {found}") from None
    except OverflowError:
        raise ValueError(f"{name} has a number that does not fit a 32-bit float") from None


def decode_vector(text: str) -> list[float]:
    data = base64.b64decode(text)
    return list(struct.unpack(f"<{len(data) // 4}f", data))


def json_object(name: str, fields: Any, prefix: str = "", depth: int = 0) -> dict[str, Any]:
    """Converts metadata or a filter, which is a mapping or a row of a pandas frame."""
    if not hasattr(fields, "items"):
        raise wrong_type(name, "a mapping", fields)
    converted = {}
    for key, value in fields.items():
        if not isinstance(key, str):
            raise TypeError(f"a field name in {name} must be a string; found {key!r}")
        key = str.__str__(key)
        converted[key] = json_value(prefix + key, value, depth)
    return converted


def json_value(field: str, value: Any, depth: int = 0) -> Any:
    """Converts the value of a field to built-in types.

    Raises:
        TypeError: The type has no JSON form.
        ValueError: The conversion would lose information.
    """
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, str):
        return str.__str__(value)
    name = f'field "{field}"'
    if isinstance(value, int):
        if not -(2**63) <= value < 2**63:
            raise ValueError(f"{name} is {value}, which exceeds 64 bits; store it as a string")
        return int(value)
    if isinstance(value, float):
        if math.isnan(value):
            raise ValueError(
                f"{name} is NaN; replace it with None, or pass the data frame itself to"
                " upsert_vectors, which omits missing values"
            )
        if math.isinf(value):
            raise ValueError(f"{name} must be a finite number or None; found {value}")
        return float(value)
    if depth > MAX_DEPTH:
        raise ValueError(f"{name} is nested more than {MAX_DEPTH} levels deep")
    if isinstance(value, Mapping):
        return json_object(name, value, f"{field}.", depth + 1)
    if pandas := sys.modules.get("pandas"):
        if value is pandas.NA or value is pandas.NaT:
            return None
        if isinstance(value, pandas.Series | pandas.DataFrame):
            value = value.to_numpy()
    if (numpy := sys.modules.get("numpy")) and isinstance(value, numpy.generic | numpy.ndarray):
        if value.ndim == 0:
            return json_value(field, _from_numpy(numpy, name, value[()]), depth + 1)
    if isinstance(value, Enum):
        return value.name
    if isinstance(value, Collection) and not isinstance(value, _BINARY):
        return [json_value(field, element, depth + 1) for element in value]
    if isinstance(value, datetime):
        return _timestamp(value)
    if isinstance(value, date | UUID):
        return str(value)
    if isinstance(value, Decimal):
        return _decimal(name, value)
    raise wrong_type(name, "a string, a number, a boolean, None, or a list or dict of these", value)


def _from_numpy(numpy: Any, name: str, value: Any) -> object:
    if isinstance(value, numpy.float16 | numpy.float32):
        # The shortest decimal, so that float32(0.1) is stored as 0.1.
        return float(numpy.format_float_scientific(value))
    if isinstance(value, numpy.datetime64):
        if numpy.isnat(value):
            return None
        is_date = numpy.datetime_data(value.dtype)[0] in ("Y", "M", "W", "D")
        text = str(numpy.datetime_as_string(value, unit="D" if is_date else "ns"))
        if not text[:4].isdigit() or text[4] != "-":
            raise ValueError(f"{name} is {text}; only the years 0000 to 9999 sort correctly")
        return text
    if isinstance(value, numpy.timedelta64 | numpy.longdouble | numpy.clongdouble):
        raise wrong_type(name, "converted to an integer or a float", value)
    return value.item() if isinstance(value, numpy.generic) else value


def _timestamp(time: datetime) -> str:
    """Formats a time with nine decimals, so that the strings sort chronologically."""
    zone = "" if time.utcoffset() is None else "Z"
    if zone:
        time = time.astimezone(UTC).replace(tzinfo=None)
    nanoseconds = time.microsecond * 1000 + getattr(time, "nanosecond", 0)
    return f"{time.isoformat(timespec='seconds')}.{nanoseconds:09}{zone}"


def _decimal(name: str, number: Decimal) -> int | float:
    if number.is_finite():
        if -(2**63) <= number < 2**63 and number == int(number):
            return int(number)
        nearest = float(number)
        digits = len(bytes(number.as_tuple().digits).rstrip(b"\0"))
        if Decimal(f"{nearest:.{digits}g}") == number:
            return nearest
    raise ValueError(
        f"{name} is {number}, which does not fit a double; round it, or store it as a string"
    )
