"""Makes an engine of SQLAlchemy log in with a rotating credential."""

from typing import Any

from sqlalchemy import Engine, event
from sqlalchemy.exc import DisconnectionError
from sqlalchemy.pool import ConnectionPoolEntry
from sqlalchemy.util import await_

from . import Rotating, aio

__all__ = ["attach"]

_KEY = "strongroom.credential"


def attach(engine: Engine, rotating: Rotating | aio.Rotating) -> None:
    """Gives new connections the current credential, and replaces old ones when the pool hands them out.

    For an `AsyncEngine`, pass its `sync_engine` and a credential of `strongroom.aio`.
    """

    @event.listens_for(engine, "do_connect")
    def log_in(_dialect: object, entry: ConnectionPoolEntry, _args: object, parameters: dict[str, Any]) -> None:
        credential = rotating.checked() if isinstance(rotating, Rotating) else await_(rotating.checked())
        parameters.update(user=credential.username, password=credential.password)
        entry.info[_KEY] = credential

    @event.listens_for(engine, "checkout")
    def check(_connection: object, entry: ConnectionPoolEntry, _proxy: object) -> None:
        if entry.info.get(_KEY) != rotating.current:
            raise DisconnectionError("the credential has been rotated")
