"""Checks that the optional dependencies stay optional."""

import subprocess
import sys


def test_importing_the_package_loads_no_framework() -> None:
    code = "import quorate, sys; print({'langchain_core', 'llama_index', 'numpy'} & {*sys.modules})"
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "set()"
