"""Pools of psycopg that log in with a rotating credential.

After a rotation, a pool replaces its connections. Those in use have the overlap to finish.
"""

from typing import Any

import psycopg
import psycopg_pool

from . import Credential, Rotating, aio

__all__ = ["AsyncConnectionPool", "ConnectionPool"]


class ConnectionPool(psycopg_pool.ConnectionPool[psycopg.Connection[Any]]):
    """Takes the arguments of psycopg's pool after the credential."""

    def __init__(
        self, rotating: Rotating, conninfo: str = "", *, kwargs: dict[str, Any] | None = None, **options: Any
    ) -> None:
        self._rotating = rotating
        super().__init__(conninfo, kwargs=lambda: _login(kwargs, rotating.checked()), **options)

    def getconn(self, timeout: float | None = None) -> psycopg.Connection[Any]:
        """Returns a connection that has logged in with the current credential."""
        while not _is_current(self._rotating, connection := super().getconn(timeout)):
            self.drain()
            self.putconn(connection)
        return connection


class AsyncConnectionPool(psycopg_pool.AsyncConnectionPool[psycopg.AsyncConnection[Any]]):
    """Takes the arguments of psycopg's pool for asyncio after the credential."""

    def __init__(
        self, rotating: aio.Rotating, conninfo: str = "", *, kwargs: dict[str, Any] | None = None, **options: Any
    ) -> None:
        async def login() -> dict[str, Any]:
            return _login(kwargs, await rotating.checked())

        self._rotating = rotating
        super().__init__(conninfo, kwargs=login, **options)

    async def getconn(self, timeout: float | None = None) -> psycopg.AsyncConnection[Any]:
        """Returns a connection that has logged in with the current credential."""
        while not _is_current(self._rotating, connection := await super().getconn(timeout)):
            await self.drain()
            await self.putconn(connection)
        return connection


def _login(kwargs: dict[str, Any] | None, credential: Credential) -> dict[str, Any]:
    return {**(kwargs or {}), "user": credential.username, "password": credential.password}


def _is_current(rotating: Rotating | aio.Rotating, connection: psycopg.BaseConnection[Any]) -> bool:
    current = rotating.current
    # libpq takes an empty password from its environment instead.
    return connection.info.user == current.username and current.password in ("", connection.info.password)
