"""The results of calls. None of them shows a secret when it is printed."""

import json
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any, Literal, NoReturn, Self

from ._errors import OptionsError, ResponseError
from .v1 import kv_pb2, lease_pb2

#: A JSON object to write. Bytes are sent as they are.
Body = Mapping[str, Any] | bytes


def _integer(text: str) -> int | Decimal:
    """An `int` has no negative zero, and a program may limit its text to 640 digits."""
    return Decimal(text) if text == "-0" or len(text) > sys.int_info.str_digits_check_threshold else int(text)


_DECODER = json.JSONDecoder(parse_float=Decimal, parse_int=_integer)


class _Confined:
    """A read-only value with secrets. It refuses `pickle`, which log handlers, caches and task queues use unasked."""

    __slots__ = ()

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"{type(self).__name__} contains secrets, so it is not pickled: take the values that you need")

    def __copy__(self) -> Self:
        return self

    def __deepcopy__(self, _: object) -> Self:
        return self


class Data(_Confined, Mapping[str, Any]):
    """A JSON object with secrets. A number with a fraction or an exponent is a `Decimal`, which keeps its digits."""

    __slots__ = ("_members", "json")

    def __init__(self, json: bytes) -> None:
        #: The object as the server sent it.
        self.json = json
        self._members: dict[str, Any] | None = None

    def __getitem__(self, name: str) -> Any:
        return self._parsed()[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._parsed())

    def __len__(self) -> int:
        return len(self._parsed())

    def __repr__(self) -> str:
        return "Data([redacted])"

    def _parsed(self) -> dict[str, Any]:
        if self._members is None:
            try:
                members = _DECODER.decode(self.json.decode() or "{}")
            except ValueError:  # It holds the text, so it must not become the context of our error.
                members = None
            if not isinstance(members, dict):
                raise ResponseError("the data is not a JSON object")
            self._members = members
        return self._members


@dataclass(frozen=True, slots=True)
class Version:
    """Describes one version of a secret."""

    #: Counts from 1.
    number: int
    #: When it was written.
    created: datetime
    #: When it was or will be deleted.
    deleted: datetime | None
    #: Whether its data was removed permanently.
    destroyed: bool

    @classmethod
    def _of(cls, version: kv_pb2.Version) -> Self:
        created, deleted = version.created_time, version.deletion_time if version.HasField("deletion_time") else None
        return cls(
            version.number,
            datetime.fromtimestamp(created.seconds + created.nanos / 1e9, UTC),
            None if deleted is None else deleted.ToDatetime(UTC),
            version.destroyed,
        )


class Secret(Data):
    """The data of one version of a secret."""

    __slots__ = ("stale", "version")

    def __init__(self, json: bytes, version: Version, stale: bool = False) -> None:
        super().__init__(json)
        #: The number, times and state of this version.
        self.version = version
        #: Whether the cache has served it while the cluster was unavailable.
        self.stale = stale

    def __repr__(self) -> str:
        return f"Secret([redacted], version={self.version.number}, stale={self.stale})"


@dataclass(frozen=True, slots=True)
class Metadata:
    """Describes a secret without its data."""

    #: The number of the newest version.
    current_version: int
    #: The versions in ascending order.
    versions: list[Version]
    #: The texts that users have attached to the secret.
    custom: dict[str, str]


@dataclass(frozen=True, slots=True)
class Event:
    """One message of a watch. After a "resync", changes may be missing, so read the secrets again."""

    #: What the event means for a read of the secret.
    type: Literal["put", "delete", "metadata", "bookmark", "resync"]
    #: The position in the stream, after which another watch can continue.
    revision: str
    #: The secret's path below the mount.
    path: str
    #: The secret's current version after the change.
    version: int
    #: None without `values`, and if the version can no longer be read.
    data: Data | None


@dataclass(frozen=True, slots=True)
class Lease:
    """The lifetime of a dynamic secret."""

    #: Names the lease in renewals and revocations.
    id: str
    #: The seconds that were left when the server responded.
    ttl: int
    #: Whether a renewal can extend the lease.
    renewable: bool

    @classmethod
    def _of(cls, lease: lease_pb2.Lease) -> Self:
        return cls(lease.id, lease.ttl_seconds, lease.renewable)


@dataclass(frozen=True, slots=True)
class Credential(_Confined):
    """The login of a database user. The role's credential type determines which fields are set."""

    #: The name of the database user.
    username: str
    #: The user's password.
    password: str = field(repr=False)
    #: The user's private key, in PEM.
    private_key: str = field(repr=False)
    #: The user's certificate, in PEM.
    certificate: str = field(repr=False)
    #: The lease as it was issued. A static role has none.
    lease: Lease | None


@dataclass(frozen=True, slots=True)
class Response(_Confined):
    """The result of a request to any path of the HTTP API."""

    #: The HTTP status. It is 400 or more only for a response with data, such as a failed batch.
    status: int
    #: The body as it was sent, which need not be JSON.
    body: bytes = field(repr=False)
    #: The whole body for a path without Vault's envelope.
    data: Data
    #: The token of a login.
    auth: Data | None = None
    #: The token of a wrapped response.
    wrap_info: Data | None = None
    #: The lease of a dynamic secret.
    lease: Lease | None = None
    #: The server's warnings, such as of an unknown field.
    warnings: tuple[str, ...] = ()

    @classmethod
    def _of(cls, status: int, content_type: str, body: bytes) -> Self:
        if "json" not in content_type or not body.lstrip().startswith(b"{"):
            return cls(status, body, Data(b""))
        whole = Data(body)
        data, auth, wrapped = (Data(encode(whole[n])) if whole.get(n) else None for n in ("data", "auth", "wrap_info"))
        lease = Lease(whole["lease_id"], whole["lease_duration"], whole["renewable"]) if whole.get("lease_id") else None
        data = (data or Data(b"")) if "data" in whole else whole
        return cls(status, body, data, auth, wrapped, lease, tuple(whole.get("warnings") or ()))


def encode(body: Body) -> bytes:
    """Returns the JSON of a body. A `Decimal` keeps its digits."""
    if isinstance(body, Data):
        return body.json or b"{}"
    return body if isinstance(body, bytes) else _text(body).encode()


def _text(value: object) -> str:
    if isinstance(value, Decimal) and value.is_finite():
        return str(value)
    if isinstance(value, Mapping) and all(isinstance(name, str) for name in value):
        return "{" + ",".join(f"{json.dumps(name)}:{_text(member)}" for name, member in value.items()) + "}"
    if isinstance(value, list | tuple):
        return "[" + ",".join(map(_text, value)) + "]"
    if value is None or isinstance(value, str | int) or (isinstance(value, float) and Decimal(value).is_finite()):
        return json.dumps(value)
    raise OptionsError(f"the data has a value of the type {type(value).__name__} that JSON cannot express")
