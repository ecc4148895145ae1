"""Runs the examples of docs/guides/python.md."""

import re
from pathlib import Path
from typing import Any

from conftest import EmbeddingServer

from quorate import Client


def test_examples_run(client: Client, endpoints: list[str], embedder: EmbeddingServer) -> None:
    guide = (Path(__file__).parents[3] / "docs/guides/python.md").read_text()
    guide = re.sub(r"Client\(\[.*?\]\)", f"Client({endpoints!r})", guide)
    guide = guide.replace("http://127.0.0.1:11434/v1/embeddings", embedder.config.url)
    guide = guide.replace("dimension=384", f"dimension={embedder.dimension}")
    variables: dict[str, Any] = {}
    for example in re.findall(r"```python\n(.*?)```", guide, re.DOTALL):
        variables["client"] = client
        exec(example, variables)
    assert variables["config"] == {"config/color": "green"}
    assert len(variables["hits"]) == 1
