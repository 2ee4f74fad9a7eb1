"""Learns from sys/leases/watch when a kept lease ends early. All leases of a client share one stream."""

import asyncio
import contextlib
import json
from collections.abc import Container
from dataclasses import dataclass, field

from ._errors import StrongroomError
from ._leases import Leases
from ._session import Session
from ._watch import resume
from .v1 import logical_pb2 as pb

#: A batch token has no stream, so its leases are looked up after so many seconds.
_POLL_SECONDS = 3
_REFUSED_SECONDS = 30


@dataclass
class _Held:
    id: str
    ended: asyncio.Event = field(default_factory=asyncio.Event)
    #: Whether a look-up runs, or needs no repetition.
    checked: bool = False


class LeaseWatch:
    def __init__(self, session: Session) -> None:
        self._session, self._leases = session, Leases(session)
        self._held: dict[str, _Held] = {}
        self._running: asyncio.Task[None] | None = None

    async def ended(self, lease_id: str) -> None:
        """Returns when the lease is revoked, or its token ends."""
        held = self._held[_key(lease_id)] = _Held(lease_id)
        self._running = self._running or self._session.tasks.start(self._run())
        try:
            await held.ended.wait()
        finally:
            del self._held[_key(lease_id)]
            if not self._held:
                self._running.cancel()
                self._running = None

    async def has_ended(self, lease_id: str) -> bool:
        """Asks the cluster. A lease has the TTL 0 while it is being revoked."""
        try:
            return (await self._leases.lookup(lease_id)).ttl == 0
        except StrongroomError as error:
            if error.code != "invalid_request":
                raise
            return True

    async def _run(self) -> None:
        while True:
            following = self._session.tasks.start(self._follow())
            try:
                await self._session.token.changed.next.wait()
            finally:
                following.cancel()

    async def _follow(self) -> None:
        """Each attempt would spend a use of a limited token. Without a stream, renewals notice the end of a lease."""
        token = (await self._session.token.replace(None)).value
        while token.text.startswith("hvb."):
            self._check((), again=True)
            await asyncio.sleep(_POLL_SECONDS)
        while not token.limited:
            if (await self._stream()).code == "invalid_request":
                return
            await asyncio.sleep(_REFUSED_SECONDS)

    async def _stream(self) -> StrongroomError:
        """Returns the failure of the last connection."""
        live, rest, failure = set[str](), b"", StrongroomError()

        def on_disconnect(error: StrongroomError) -> None:
            nonlocal live, rest, failure
            live, rest = set(), b""
            failure = error if failure.subcode != "invalid_token" else failure
            for held in self._held.values():
                held.checked = False

        request = pb.DownloadRequest(path="sys/leases/watch")
        with contextlib.suppress(StrongroomError):
            async for message in resume(self._session, "LogicalService/Download", request, on_disconnect):
                failure = StrongroomError()
                *lines, rest = (rest + pb.DownloadResponse.FromString(message).chunk).split(b"\n")
                for notice in map(json.loads, lines):
                    self._apply(notice["type"], _key(notice.get("lease_id", "")), live)
        if failure.subcode == "invalid_token":
            for held in self._held.values():
                held.ended.set()
        return failure

    def _apply(self, kind: str, key: str, live: set[str]) -> None:
        if kind == "live":
            live.add(key)
        elif kind == "ended":
            live.discard(key)
            if key in self._held:
                self._held[key].ended.set()
        elif kind == "bookmark":  # A lease can end while there is no connection, or before the node has listed it.
            self._check(live, again=False)

    def _check(self, live: Container[str], *, again: bool) -> None:
        """Looks up the leases that are not live. With `again`, the next check repeats a look-up that has found one."""

        async def look_up(held: _Held) -> None:
            try:
                ended, held.checked = await self.has_ended(held.id), not again
            except StrongroomError as error:
                ended, held.checked = error.subcode == "invalid_token", not error.retryable
            if ended:
                held.ended.set()

        for key, held in self._held.items():
            if not held.checked and key not in live:
                held.checked = True
                self._session.tasks.start(look_up(held))


def _key(lease_id: str) -> str:
    """Returns the last segment of a lease's ID. The part before it changes when the mount moves."""
    return lease_id.rpartition("/")[2]
