"""Credentials from the database engine, and their rotation."""

import asyncio
import contextlib
import functools
import hashlib
import json
from collections.abc import AsyncIterator, Awaitable, Callable

from ._cache import PATIENCE
from ._errors import OptionsError, PermissionDeniedError, StrongroomError
from ._keeper import Grant, Keeper, Signal, log, wait
from ._lease_watch import LeaseWatch
from ._leases import Leases
from ._reporter import Reporter
from ._session import Session, timeout
from ._types import Credential, Event, Lease
from ._watch import follow
from .v1 import database_pb2 as pb


class Rotating:
    """A database credential that the client keeps valid. `strongroom.psycopg` and `strongroom.sqlalchemy` use it."""

    def __init__(self, session: Session, keeper: Keeper[Credential], watch: LeaseWatch) -> None:
        self._session, self._keeper, self._watch = session, keeper, watch

    @property
    def current(self) -> Credential:
        """The newest credential. Reading it makes no call."""
        self._session.check_usable()
        assert self._keeper.current is not None
        return self._keeper.current.value

    async def next(self, known: Credential) -> Credential:
        """Waits until the current credential is another than the known one, and returns it.

        It raises `OptionsError` when the block of the rotation ends.
        """
        while self.current == known:
            if self._keeper.stopped:
                raise OptionsError("the rotation has ended")
            await self._keeper.changed.next.wait()
        return self.current

    async def rotate(self) -> Credential:
        """Creates the next user now. For a static role, it reads the credential again."""
        return (await self._keeper.replace(self._keeper.current)).value

    async def checked(self) -> Credential:
        """Returns the credential for a new connection.

        It first asks the cluster whether the current one is still valid, and replaces it if not. If the cluster does
        not answer within a second, it returns the current one.
        """
        held, lease = self._keeper.current, self.current.lease
        with contextlib.suppress(StrongroomError, TimeoutError):  # The keeper's own retries report a failure.
            if lease is None:
                await asyncio.wait_for(self._keeper.replace(held), PATIENCE)
            elif await self._has_ended(lease):
                await self._keeper.replace(held)
        return self.current

    async def _has_ended(self, lease: Lease) -> bool:
        with timeout(PATIENCE):
            return await self._watch.has_ended(lease.id)


class Database:
    """A mount of the database engine."""

    def __init__(self, session: Session, reporter: Reporter, watch: LeaseWatch, mount: str) -> None:
        self._session, self._reporter, self._mount, self._leases = session, reporter, mount, Leases(session)
        self._watch = watch

    async def credential(self, role: str) -> Credential:
        """Creates a user for a short job. Its lease is not renewed; `rotating` does that."""
        request = pb.GenerateCredentialsRequest(mount=self._mount, role=role)
        reply = await self._session.call("DatabaseService/GenerateCredentials", request, pb.GenerateCredentialsResponse)
        return _credential(reply.credentials, Lease._of(reply.lease))

    async def static_credential(self, role: str) -> tuple[Credential, int]:
        """Returns the login of a static role, and the seconds until its rotation. A consumer does not report it."""
        request, method = pb.GetStaticCredentialsRequest(mount=self._mount, role=role), "GetStaticCredentials"
        reply = await self._session.call(f"DatabaseService/{method}", request, pb.GetStaticCredentialsResponse)
        return _credential(reply.credentials, None), reply.ttl_seconds

    @contextlib.asynccontextmanager
    async def rotating(self, role: str, *, overlap: float = 60) -> AsyncIterator[Rotating]:
        """Creates a user and renews its lease. The end of the block revokes it.

        The next user is created before the lease or the client's token ends, and after a revocation. The previous
        lease is revoked after `overlap` seconds, unless it expires earlier.
        """

        async def acquire() -> Grant[Credential]:
            await self._session.token.replace(None)
            superseded = self._session.token.changed.next  # A lease ends with the token that requested it.
            credential = await self.credential(role)
            lease = credential.lease
            assert lease is not None

            async def renew() -> float:
                return (await self._leases.renew(lease.id)).ttl

            revoked = functools.partial(self._watch.ended, lease.id)
            return Grant(credential, max(lease.ttl, 1), renew if lease.renewable else None, superseded, revoked)

        async def switch(previous: Credential | None, _: Credential | None) -> None:
            try:
                if previous and previous.lease and not self._session.closed:
                    await self._end(previous.lease)
            except StrongroomError as error:
                log.warning("a lease could not be revoked, so it lasts until it expires: %s", error)

        async with contextlib.AsyncExitStack() as stack:
            yield await self._keep(stack, role, acquire, switch, overlap)

    @contextlib.asynccontextmanager
    async def rotating_static(self, role: str, *, overlap: float = 60) -> AsyncIterator[Rotating]:
        """Follows the rotations of a static role with a watch.

        A consumer reports the previous credential for `overlap` more seconds, so a role with two users and
        `wait_for_consumers` leaves it valid that long.
        """
        rotated, connected = Signal(), asyncio.Event()

        def handle(event: Event) -> None:
            # A rotation may lie between the first read and the start of the watch.
            if event.type != "bookmark" or not connected.is_set():
                connected.set()
                rotated.fire()

        async def acquire() -> Grant[Credential]:
            superseded = rotated.next
            credential, ttl = await self.static_credential(role)
            # A keeper acts after two thirds of the TTL. So if the watch fails, it still reads at about each rotation.
            return Grant(credential, min(max(ttl * 1.5, 5), 300), None, superseded)

        async def switch(_: Credential | None, credential: Credential | None) -> None:
            path = f"{self._mount}/static-creds/{role}"
            if credential is None:
                return self._reporter.hold(path, None)
            quoted = json.dumps(credential.password or credential.private_key, ensure_ascii=False)
            digest = hashlib.sha256(quoted.encode()).hexdigest()
            self._reporter.hold(path, {"username": credential.username, "digest": digest})

        watching = self._session.tasks.start(follow(self._session, self._mount, role, handle, connected.clear))
        async with contextlib.AsyncExitStack() as stack:
            stack.callback(watching.cancel)
            yield await self._keep(stack, role, acquire, switch, overlap)

    async def _end(self, lease: Lease) -> None:
        try:
            await self._leases.revoke(lease.id)
        except PermissionDeniedError as denial:
            if denial.subcode == "invalid_token" or not lease.renewable:
                raise
            # The default policy allows no revocation, but a renewal can shorten a lease.
            try:
                await self._leases.renew(lease.id, 1)
            except PermissionDeniedError:
                raise denial from None
            except StrongroomError as error:
                if error.code != "invalid_request":  # That lease has ended.
                    raise

    async def _keep(
        self,
        stack: contextlib.AsyncExitStack,
        role: str,
        acquire: Callable[[], Awaitable[Grant[Credential]]],
        switch: Callable[[Credential | None, Credential | None], Awaitable[None]],
        overlap: float,
    ) -> Rotating:
        """Calls `switch` with the previous credential and the next one after each overlap, and with None at the end."""
        ended, overlapping = asyncio.Event(), set[asyncio.Task[None]]()

        async def retire(previous: Credential | None, credential: Credential) -> None:
            if previous is not None:
                await wait(ended, overlap)
            await switch(previous, credential)

        def on_change(previous: Credential | None, credential: Credential) -> None:
            overlapping.add(task := self._session.tasks.start(retire(previous, credential)))
            task.add_done_callback(overlapping.discard)

        keeper = Keeper(f"credential of {self._mount}/{role}", self._session.tasks, acquire, on_change)

        @stack.push_async_callback
        async def end() -> None:
            await keeper.stop()
            ended.set()
            await asyncio.gather(*overlapping, return_exceptions=True)
            await switch(None if keeper.current is None else keeper.current.value, None)

        await keeper.replace(None)
        return Rotating(self._session, keeper, self._watch)


def _credential(login: pb.DatabaseCredentials, lease: Lease | None) -> Credential:
    return Credential(login.username, login.password, login.private_key, login.client_certificate, lease)
