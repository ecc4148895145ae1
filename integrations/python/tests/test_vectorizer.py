"""Runs Vectorizer's examples with only the import and the addresses changed."""

import asyncio
import os
import re
import textwrap
from pathlib import Path
from typing import Any

import pytest
from conftest import EmbeddingServer

from quorate import Client


def test_examples_run(
    client: Client,
    endpoints: list[str],
    embedder: EmbeddingServer,
    capsys: pytest.CaptureFixture[str],
) -> None:
    client.create_collection("collection", dimension=embedder.dimension, embedder=embedder.config)
    guide = Path(__file__).with_name("vectorizer_examples.md").read_text()
    code = "\n".join(re.findall(r"```python\n(.*?)```", guide, re.DOTALL))
    # The setup example assigns both roles, which only a node outside of a cluster accepts.
    new_node = os.environ["QUORATE_TEST_NEW_NODE"]
    for original, replacement in {
        "from vectorizer_sdk import ": "from quorate import AsyncClient as ",
        "# Master node configuration": f"client = VectorizerClient({new_node!r})",
        "# Master handles writes": f"client = VectorizerClient({endpoints[0]!r})",
        "http://localhost:15002": endpoints[0],
        "http://master:15002": endpoints[0],
        "http://replica1:15002": endpoints[1],
    }.items():
        code = code.replace(original, replacement)
    module: dict[str, Any] = {}
    exec(f"async def main():\n{textwrap.indent(code, '    ')}\n    return results", module)

    hits = asyncio.run(module["main"]())

    assert [hit.document.metadata for hit in hits] == [{"text": "New document"}]
    printed = capsys.readouterr().out
    assert "Role: master\nConnected replicas: 2\n" in printed
    assert "Bytes sent: " in printed
