"""Reads the files that hold credentials."""

import codecs
import contextlib
import os
import ssl
from pathlib import Path

from ._errors import OptionsError


def read_text(path: str | os.PathLike[str]) -> str:
    """Decodes a file as editors and shells save it: UTF-8, or UTF-16 with a byte-order mark."""
    data = Path(path).read_bytes()
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace")


class Authorities:
    """CA certificates: a text, or a file or folder that another program may change at any time."""

    def __init__(self, source: bytes | str | os.PathLike[str]) -> None:
        self._source = source if isinstance(source, bytes) else Path(source).absolute()
        try:
            self._pem = self._read()
        except OSError as error:
            raise OptionsError(f"the CA certificate cannot be read: {error}") from error
        # For gRPC, an empty text would stand for the public authorities.
        if b"-----BEGIN CERTIFICATE-----" not in self._pem:
            raise OptionsError("the CA is not a certificate in PEM")

    def current(self) -> bytes:
        """Returns the previous certificates while the files are missing or cannot be parsed."""
        with contextlib.suppress(OSError, ValueError):
            if (pem := self._read()) != self._pem:
                ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=pem.decode("ascii", "ignore"))
                self._pem = pem
        return self._pem

    def _read(self) -> bytes:
        if isinstance(source := self._source, bytes):
            return source
        files = sorted(filter(Path.is_file, source.iterdir())) if source.is_dir() else [source]
        return b"\n".join(file.read_bytes() for file in files)


class KeyPairFiles:
    """A client certificate and its key, which another program may renew at any time."""

    def __init__(self, cert: str | os.PathLike[str], key: str | os.PathLike[str]) -> None:
        self._cert, self._key = Path(cert), Path(key)
        self._pair = b"", b""
        try:
            self._read()
        except OSError as error:
            raise OptionsError(f"the client certificate and its key cannot be used: {error}") from error

    def current(self) -> tuple[bytes, bytes]:
        """Returns the previous pair while the files are missing or do not fit together."""
        with contextlib.suppress(OSError):
            self._read()
        return self._pair

    def _read(self) -> None:
        pair = self._cert.read_bytes(), self._key.read_bytes()
        if pair != self._pair or not all(pair):
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(self._cert, self._key, password="")
            self._pair = pair
