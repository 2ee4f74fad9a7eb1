"""The client for asyncio, which has the logic of both clients."""

import builtins
from collections.abc import Mapping
from typing import Self, Unpack
from urllib.parse import urlencode

from ._database import Database
from ._errors import NotFoundError, OptionsError
from ._kv import KV
from ._lease_watch import LeaseWatch
from ._leases import Leases
from ._reporter import Reporter
from ._session import Session
from ._settings import Options, Settings
from ._transit import TransitKey
from ._types import Body, Response, encode
from .v1 import logical_pb2 as pb
from .v1 import transit_pb2


class Client:
    """A connection to a cluster, for the tasks of one event loop. It logs in at `async with`, or at its first call."""

    def __init__(self, **options: Unpack[Options]) -> None:
        self._open(Settings(options))

    def _open(self, settings: Settings) -> None:
        self._session = Session(settings)
        self._reporter, self._lease_watch = Reporter(self._session), LeaseWatch(self._session)
        #: One object for each mount, because it owns the mount's cache.
        self._mounts: dict[str, KV] = {}
        #: The leases of dynamic secrets.
        self.leases = Leases(self._session)

    async def __aenter__(self) -> Self:
        try:
            await self._session.open()
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def __repr__(self) -> str:
        return f"Client({', '.join(self._session.settings.addresses)})"

    @property
    def addresses(self) -> builtins.list[str]:
        """The nodes that calls now use, given or learned, in the order in which they are tried."""
        return [node.address for node in self._session.members.usable]

    async def close(self) -> None:
        """Ends calls, watches and renewals, and revokes nothing. A consumer first reports that it has stopped."""
        try:
            self._session.check_usable()
        except OptionsError:
            return
        try:
            await self._reporter.close()
        finally:
            await self._session.close()

    def kv(self, mount: str = "secret") -> KV:
        """Returns the KV engine at a mount. It makes no call."""
        mount = mount.strip("/")
        return self._mounts.get(mount) or self._mounts.setdefault(mount, KV(self._session, self._reporter, mount))

    def database(self, mount: str = "database") -> Database:
        """Returns the database engine at a mount. It makes no call."""
        return Database(self._session, self._reporter, self._lease_watch, mount.strip("/"))

    def transit_key(
        self,
        name: str,
        *,
        mount: str = "transit",
        context: bytes = b"",
        hash_algorithm: str = "",
        signature_algorithm: str = "",
        prehashed: bool = False,
    ) -> TransitKey:
        """Returns a key of the transit engine. It makes no call. A derived key requires the context."""
        options = transit_pb2.SignatureOptions(
            context=context, hash_algorithm=hash_algorithm, signature_algorithm=signature_algorithm, prehashed=prehashed
        )
        return TransitKey(self._session, mount, name, options)

    async def read(self, path: str, *, query: Mapping[str, str] | None = None, wrap_ttl: int = 0) -> Response:
        """Gets any path of the HTTP API. With `wrap_ttl`, the response is a single-use token for so many seconds."""
        search = urlencode(query or {})
        return await self._session.execute(pb.OPERATION_READ, path, query=search, wrap_ttl_seconds=wrap_ttl)

    async def write(self, path: str, body: Body = b"{}", *, wrap_ttl: int = 0) -> Response:
        """Posts to any path. Many paths below sys/ ignore idempotency keys, so such a write is not repeated."""
        return await self._session.execute(pb.OPERATION_WRITE, path, body=encode(body), wrap_ttl_seconds=wrap_ttl)

    async def patch(self, path: str, body: Body) -> Response:
        """Applies a JSON merge patch (RFC 7396)."""
        return await self._session.execute(pb.OPERATION_PATCH, path, body=encode(body))

    async def delete(self, path: str) -> None:
        """Deletes a path."""
        await self._session.execute(pb.OPERATION_DELETE, path)

    async def list(self, path: str, *, query: Mapping[str, str] | None = None) -> builtins.list[str]:
        """Returns the names directly below a path."""
        try:
            response = await self._session.execute(pb.OPERATION_LIST, path, query=urlencode(query or {}))
        except NotFoundError:
            return []
        return list(response.data.get("keys") or ())
