"""Translates the keyword arguments and filters that users pass to other vector stores."""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ._metadata import field_name, operand
from ._values import string, wrong_type

_ALIASES = {
    "where": "filter",
    "pre_filter": "filter",
    "ef_search": "candidates",
    "hnsw_ef_search": "candidates",
    "num_candidates": "candidates",
    "similarity_cutoff": "score_threshold",
    "embedding_chunk_size": "batch_size",
}


def options(
    kwargs: Mapping[str, Any], supported: Collection[str], ignored: Collection[str] = ()
) -> dict[str, Any]:
    """Returns the arguments that are not None, with aliases resolved.

    Unknown arguments are rejected, because ignoring a namespace or a misspelled filter would expose
    or delete documents. `ignored` lists those that cannot change the result.
    """
    resolved = {}
    for given, value in kwargs.items():
        name = _ALIASES.get(given, given)
        if value is None or name in ignored:
            continue
        if name not in supported:
            choices = f"; the options are {', '.join(sorted(supported))}" if supported else ""
            raise TypeError(f"the option {given!r} is not supported{choices}")
        if name in resolved:
            raise TypeError(f"the option {name!r} was given under two names; remove one")
        resolved[name] = value
    return resolved


def to_filter(text_field: str, filter: object, where_document: object) -> dict[str, Any]:
    """Combines a metadata filter with Chroma's filter on the text. Either may be None."""
    parts = [] if filter is None else [_convert(filter)]
    if where_document is not None:
        parts.append(_convert(where_document, text_field))
    return all_of(*parts)


def all_of(*filters: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the conjunction of filters. It adds a level of nesting only if they share a key."""
    merged = {key: value for filter in filters for key, value in filter.items()}
    return merged if len(merged) == sum(map(len, filters)) else {"$and": list(filters)}


def _convert(filter: object, text_field: str | None = None) -> dict[str, Any]:
    """Converts a filter. The server rejects the operators that remain unknown."""
    if not isinstance(filter, Mapping):
        raise wrong_type("filter", 'a dict, such as {"year": {"$gte": 2020}}', filter)
    parts: list[dict[str, Any]] = []
    for key, value in filter.items():
        if key in ("$and", "$or", "$nor", "$not") and isinstance(value, list | tuple):
            nested = [_convert(each, text_field) for each in value]
            parts.append({key: nested} if key in ("$and", "$or") else {"$not": {"$or": nested}})
        elif key == "$not":
            parts.append({key: _convert(value, text_field)})
        elif text_field is not None:
            if key not in ("$contains", "$not_contains"):
                raise ValueError(
                    f"where_document supports $contains and $not_contains; found {key}"
                )
            parts += _conditions(text_field, {key: value})
        elif string("a field name in filter", key).startswith("$"):
            parts.append({key: value})
        else:
            parts += _conditions(field_name(key), value)
    return all_of(*parts)


def _conditions(field: str, condition: Any) -> Iterator[dict[str, Any]]:
    if not isinstance(condition, Mapping):
        value = operand(condition)
        yield {field: {"$in": value} if isinstance(value, list) else value}
        return
    # Bounds are not converted, because numbers do not compare with strings.
    native = {}
    for operator, value in condition.items():
        match operator:
            case "$eq" | "$ne" | "$in" | "$nin" | "$all" | "$contains":
                native[operator] = operand(value)
            case "$neq":
                yield {field: {"$ne": operand(value)}}
            case "$not":
                yield {"$not": all_of(*_conditions(field, value))}
            case "$not_contains":
                yield {"$not": {field: {"$contains": operand(value)}}}
            case "$between":
                if not isinstance(value, list | tuple) or len(value) != 2:
                    raise ValueError(f'$between on "{field}" requires two values; found {value!r}')
                yield {field: {"$gte": value[0], "$lte": value[1]}}
            case "$like":
                yield {field: _like(string("$like", value))}
            case _:
                native[operator] = value
    if native or not condition:
        yield {field: native}


def _like(pattern: str) -> dict[str, Any]:
    match = re.fullmatch(r"(%?)((?:[^%_\\]|\\.)*)\1", pattern)
    if not match:
        raise ValueError(
            f'$like supports only "%text%" and "text", in which _ and % are escaped;'
            f' found "{pattern}"'
        )
    return {"$contains" if match[1] else "$eq": operand(re.sub(r"\\(.)", r"\1", match[2]))}
