"""What the tests of the LangChain and LlamaIndex stores share."""

import random
import re
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any

import numpy
import pandas
from pydantic import BaseModel, Field

_DIMENSION = 64


@dataclass
class Point:
    x: float


class Reference(BaseModel):
    target: str = Field("#/body", alias="$ref")


# Values that loaders produce, and their stored forms.
_VALUES: dict[str, tuple[Any, Any]] = {
    "items": ([{"parent": {"$ref": "#/body"}}], [{"parent": {"$ref": "#/body"}}]),
    "hash": (2**64 - 1, "18446744073709551615"),
    "missing": ([float("nan"), numpy.float32("nan"), pandas.NA, pandas.NaT], [None] * 4),
    "infinite": (float("inf"), "inf"),
    "source": (Path("a/b.pdf"), "a/b.pdf"),
    "title": ("cut \ud83d", "cut \ufffd"),
    "points": (((numpy.int64(1), numpy.float32(0.1)), numpy.array([2])), [[1, 0.1], [2]]),
    "raw": ([b"text", b"\xff"], ["text", "/w=="]),
    "pages": ({1: "a", None: "b", "\ud83d": "c"}, {"1": "a", "None": "b", "\ufffd": "c"}),
    "objects": ([Point(1.5), Reference.model_validate({})], [{"x": 1.5}, {"$ref": "#/body"}]),
    "length": (timedelta(seconds=61), "0:01:01"),
}
LOADED = {key: value for key, (value, _) in _VALUES.items()}
STORED = {key: value for key, (_, value) in _VALUES.items()}


def embed(text: str) -> list[float]:
    """Returns the sum of a fixed random vector for each word, and of a short one for the text."""
    seeds = [(text, 0.01), *((word, 1) for word in re.findall(r"\w+", text.lower()))]
    sources = [(random.Random(ascii(seed)), scale) for seed, scale in seeds]
    return [sum(rng.gauss(0, scale) for rng, scale in sources) for _ in range(_DIMENSION)]


def run_guide_example(heading: str, **variables: Any) -> dict[str, Any]:
    """Runs the example in a section of docs/guides/integrations.md, and returns its variables."""
    guide = (Path(__file__).parents[3] / "docs/guides/integrations.md").read_text()
    example = re.search(rf"## {heading}\n.*?```python\n(.*?)```", guide, re.DOTALL)
    assert example
    exec(example[1], variables)
    return variables
