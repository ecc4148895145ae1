"""Converts LlamaIndex's metadata filters to Quorate's, with the meaning of `SimpleVectorStore`."""

from collections.abc import Mapping
from typing import Any

from llama_index.core.vector_stores.types import (
    FilterCondition,
    FilterOperator,
    MetadataFilter,
    MetadataFilters,
)

from ._metadata import field_name, operand

# Quorate's filters test the elements of a list, and cannot tell it from a single value. This field
# of each document therefore maps the keys of its lists to their lengths.
_LIST_LENGTHS = "_list_lengths"


def filter_fields(metadata: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the additional fields that the converted filters need in a document."""
    lengths = {
        field_name(key): len(value) for key, value in metadata.items() if isinstance(value, list)
    }
    return {_LIST_LENGTHS: lengths}


def convert(filters: MetadataFilters | None) -> dict[str, Any]:
    """Returns a filter that is empty, or whose only key is a logical operator."""
    if filters is None or not filters.filters:
        return {}
    parts = [
        convert(part) if isinstance(part, MetadataFilters) else _comparison(part)
        for part in filters.filters
    ]
    if filters.condition == FilterCondition.NOT:
        return {"$not": {"$or": parts}}
    return {"$or" if filters.condition == FilterCondition.OR else "$and": parts}


def _comparison(filter: MetadataFilter) -> dict[str, Any]:
    key, operator, value = field_name(filter.key), filter.operator, operand(filter.value)
    length = f"{_LIST_LENGTHS}.{key}"

    def single(condition: dict[str, Any]) -> dict[str, Any]:
        return {key: condition, length: {"$exists": False}}

    if operator == FilterOperator.IS_EMPTY:
        return {"$or": [{key: {"$exists": False}}, single({"$in": [None, ""]}), {length: 0}]}
    if value is None and operator != FilterOperator.NE:
        raise ValueError(f'the filter on "{key}" has no value; to find None, use IS_EMPTY')
    if isinstance(value, list) and operator.name not in ("IN", "NIN", "ANY", "ALL"):
        raise ValueError(f'{operator.name} on "{key}" requires a single value; found a list')
    values: list[Any] = list(value) if isinstance(value, list) else [value]
    # A MetadataFilter cannot hold a boolean, so 0 and 1 also match False and True, as in Python.
    equal = values + [boolean for boolean in (False, True) if boolean in values]
    match operator:
        case FilterOperator.EQ | FilterOperator.IN:
            return single({"$in": equal})
        case FilterOperator.NIN if not values:
            # Unlike $exists, an empty $all makes the server reject a delete of every node.
            return {key: {"$all": []}, "$not": single({"$eq": None})}
        case FilterOperator.NE | FilterOperator.NIN:
            return {key: {"$exists": True}, "$not": single({"$in": [None, *equal]})}
        case FilterOperator.GT | FilterOperator.GTE | FilterOperator.LT | FilterOperator.LTE:
            return {key: {f"${operator.name.lower()}": filter.value}}
        case FilterOperator.CONTAINS if isinstance(value, str):
            return {"$or": [{key: value}, single({"$contains": value})]}
        case FilterOperator.CONTAINS | FilterOperator.ANY:
            return {key: {"$in": equal}}
        case FilterOperator.ALL:
            return {key: {"$all": values}, "$not": single({"$eq": None})}
        case FilterOperator.TEXT_MATCH:
            return {key: {"$contains": value}}
    raise NotImplementedError(f"the filter operator {operator.name} is not supported")
