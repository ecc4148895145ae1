"""What the tests of the LangChain and LlamaIndex stores share."""

import random
import re
from pathlib import Path
from typing import Any

_DIMENSION = 64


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
