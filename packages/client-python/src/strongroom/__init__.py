"""The client library of Strongroom. `Client` blocks, and `strongroom.aio.Client` has the same methods for asyncio."""

from . import auth
from ._blocking import KV, Client, Database, FolderSettings, Leases, Rotating, TransitKey
from ._errors import (
    CheckAndSetError,
    ForkError,
    NotCommittedError,
    NotFoundError,
    OptionsError,
    OutcomeUnknownError,
    PermissionDeniedError,
    ResponseError,
    SealedError,
    SettingsError,
    StrongroomError,
    UnavailableError,
)
from ._session import timeout
from ._settings import Cache, Consumer, Options
from ._types import Credential, Data, Event, Lease, Metadata, Response, Secret, Version

__all__ = [
    "KV",
    "Cache",
    "CheckAndSetError",
    "Client",
    "Consumer",
    "Credential",
    "Data",
    "Database",
    "Event",
    "FolderSettings",
    "ForkError",
    "Lease",
    "Leases",
    "Metadata",
    "NotCommittedError",
    "NotFoundError",
    "Options",
    "OptionsError",
    "OutcomeUnknownError",
    "PermissionDeniedError",
    "Response",
    "ResponseError",
    "Rotating",
    "SealedError",
    "Secret",
    "SettingsError",
    "StrongroomError",
    "TransitKey",
    "UnavailableError",
    "Version",
    "auth",
    "timeout",
]
