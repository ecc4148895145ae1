"""Tokens and certificates, which are loaded again when their files change."""

import logging
import os
import ssl
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Generic, TypeVar

_log = logging.getLogger("quorate")

FilePath = str | os.PathLike[str]
T = TypeVar("T")


class Reloading(Generic[T]):
    """A value that is loaded from small files. While they are invalid, it keeps its last state."""

    def __init__(self, load: Callable[[], T], files: Sequence[Path] = ()) -> None:
        self._load = load
        self._files = files
        self._contents = self._read()
        self._value = load()

    def current(self) -> T:
        """Returns the same object until a file has changed."""
        contents = self._read()
        if contents != self._contents:
            self._contents = contents
            try:
                self._value = self._load()
            except (OSError, ValueError) as error:
                names = ", ".join(map(str, self._files))
                _log.warning(
                    "cannot reload %s, so the previous contents stay in use: %s", names, error
                )
        return self._value

    def _read(self) -> list[bytes | None]:
        # Modification times are too coarse, and a pipe can be read only once, by the loader.
        try:
            return [file.read_bytes() if file.is_file() else None for file in self._files]
        except OSError:
            return []


def load_token(token: str | None, file: FilePath | None) -> Reloading[str] | None:
    if token is not None and file is not None:
        raise ValueError("token and token_file cannot be combined")
    if file is not None:
        path = Path(file).absolute()
        return Reloading(lambda: _valid_token(path.read_text(errors="replace")), [path])
    return None if token is None else Reloading(lambda: _valid_token(token))


def _valid_token(text: str) -> str:
    token = text.strip()
    # The HTTP library would reject other characters with a message that quotes the token.
    if not (token and token.isascii() and token.isprintable()):
        raise ValueError("the token must be one line of printable ASCII characters")
    return token


def load_tls(
    context: ssl.SSLContext | None, ca: FilePath | None, cert: FilePath | None, key: FilePath | None
) -> Reloading[ssl.SSLContext] | None:
    if (key and not cert) or (context and (ca or cert)):
        raise ValueError("key requires cert, and ssl_context replaces ca_cert, cert and key")
    if not (ca or cert):
        return None if context is None else Reloading(lambda: context)
    ca, cert, key = files = [Path(file).absolute() if file else None for file in (ca, cert, key)]

    def load() -> ssl.SSLContext:
        loaded = ssl.create_default_context(cafile=ca)
        if cert:
            loaded.load_cert_chain(cert, key)
        return loaded

    return Reloading(load, [file for file in files if file])
