"""Combines the options of a client with the variables of the strongroom command."""

import contextlib
import ipaddress
import os
import re
import socket
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TypedDict
from urllib.parse import urlsplit

from ._errors import OptionsError
from ._files import Authorities, KeyPairFiles, read_text
from .auth import Method

_GRPC_PORT = 8202


@dataclass(frozen=True, kw_only=True)
class Cache:
    """The limits of the cache of secrets. Times are in seconds."""

    #: The number of secrets for each mount.
    entries: int = 1000
    #: The time until a secret is read again, so that changed policies apply.
    max_age: float = 300
    #: The greatest age of a secret that is served in an outage.
    max_stale: float = 86_400


@dataclass(frozen=True)
class Consumer:
    """The name under which `strongroom consumers` lists a program. Several processes may share it."""

    #: Tells this program from the others of its host. It should stay the same over a restart.
    instance: str
    #: By default, the machine's name.
    host: str = field(default_factory=socket.gethostname)

    def __post_init__(self) -> None:
        if not all(0 < len(name) <= 253 and name.isprintable() for name in (self.instance, self.host)):
            raise OptionsError("the host and the instance of a consumer must each have 1 to 253 printable characters")


class Options(TypedDict, total=False):
    """The keyword arguments of a client. Each takes precedence over its variable."""

    #: The gRPC listeners as host:port. Default: STRONGROOM_GRPC_ADDR, or two ports above each URL in VAULT_ADDR.
    addresses: Sequence[str]
    #: Learns the other members and prefers the nearest, if a given address is a member's own. Default: true, unless
    #: STRONGROOM_DISABLE_DISCOVERY is true.
    discover: bool
    #: The file or folder with the CA of the nodes. Default: VAULT_CACERT.
    ca_cert: str | os.PathLike[str]
    #: The files of a client certificate and its key. Default: VAULT_CLIENT_CERT and VAULT_CLIENT_KEY.
    client_cert: tuple[str | os.PathLike[str], str | os.PathLike[str]]
    #: Connects without TLS, which is allowed only for nodes on this machine.
    insecure: bool
    #: Logs in, renews the token, and logs in again. Default: VAULT_TOKEN or ~/.vault-token is used as it is.
    auth: Method
    #: Default: VAULT_NAMESPACE.
    namespace: str
    #: The seconds for a call with all its attempts. Default: 10. A call that waits for another system, such as one
    #: for a credential, also gets the time that the server may take, while its node is healthy.
    timeout: float
    #: Makes `KV.get` serve secrets from memory. One watch for each mount removes those that change.
    cache: Cache
    #: Reports the versions that the program uses.
    consumer: Consumer


class Settings:
    def __init__(self, options: Options) -> None:
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"there is no option {min(unknown)}")
        self.auth, self.cache, self.consumer = options.get("auth"), options.get("cache"), options.get("consumer")
        self.token = "" if self.auth else checked_token(_env("TOKEN"))
        self._token_file = None if self.auth or self.token else os.path.expanduser("~/.vault-token")
        self.reload_token()
        self.namespace = options.get("namespace", _env("NAMESPACE"))
        self.timeout = options.get("timeout", 10)
        if not (self.namespace.isascii() and self.namespace.isprintable()):
            raise OptionsError("the namespace must be printable ASCII")
        if not self.timeout > 0:
            raise OptionsError("the timeout must be positive")

        given = options.get("addresses") or os.getenv("STRONGROOM_GRPC_ADDR")
        listed = given or _env("ADDR") or "127.0.0.1"
        texts = listed.split(",") if isinstance(listed, str) else listed
        plain_url = not given and texts[0].startswith("http://") and "ca_cert" not in options
        self.insecure = options.get("insecure", plain_url)
        self.addresses = [_address(text.strip(), 0 if given else 2, self.insecure) for text in texts]
        stays = os.getenv("STRONGROOM_DISABLE_DISCOVERY", "").lower() in ("1", "t", "true")
        self.discovers = options.get("discover", not stays)

        self.server_name = _env("TLS_SERVER_NAME")
        pinned = "" if "ca_cert" in options else os.getenv("STRONGROOM_CA_FINGERPRINT", "")
        self.fingerprint = pinned.replace(":", "").lower()
        if pinned and not re.fullmatch("[0-9a-f]{64}", self.fingerprint):
            raise OptionsError("STRONGROOM_CA_FINGERPRINT must have 64 hexadecimal digits")
        self.ca = None if self.insecure or pinned else _authorities(options.get("ca_cert"))
        cert, key = options.get("client_cert", (_env("CLIENT_CERT"), _env("CLIENT_KEY")))
        self.identity = KeyPairFiles(cert, key) if cert or key else None

    def reload_token(self) -> str:
        """Reads ~/.vault-token again, if the token is from there."""
        if self._token_file is not None:
            with contextlib.suppress(OSError):
                self.token = checked_token(read_text(self._token_file).strip()) or self.token
        return self.token


def checked_token(token: str) -> str:
    """Refuses a token that cannot be sent. gRPC's own error would quote it."""
    if not (token.isascii() and token.isprintable()):
        raise OptionsError("the token contains a character that no token has")
    return token


def _env(name: str) -> str:
    return os.getenv(f"STRONGROOM_{name}") or os.getenv(f"BAO_{name}") or os.getenv(f"VAULT_{name}", "")


def _address(text: str, offset: int, insecure: bool) -> str:
    try:
        url = urlsplit(text if "://" in text else f"//{text}")
        host, port = url.hostname, _GRPC_PORT if url.port is None else url.port + offset
    except ValueError:
        host, port = None, 0
    if not host or not 0 < port < 65_536:
        raise OptionsError("an address is not host:port")
    if insecure and not is_loopback(host):
        raise OptionsError(f"{host} is not on this machine, so it needs TLS")
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def is_loopback(host: str) -> bool:
    with contextlib.suppress(ValueError):
        return ipaddress.ip_address(host).is_loopback
    return host == "localhost"


def _authorities(given: str | os.PathLike[str] | None) -> Authorities | None:
    source = given or _env("CACERT_BYTES").encode() or _env("CACERT") or _env("CAPATH")
    return Authorities(source) if source else None
