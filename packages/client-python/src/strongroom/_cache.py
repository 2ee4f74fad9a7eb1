"""The newest versions of the secrets of one mount."""

import math
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace

from ._errors import NotFoundError, StrongroomError, missing
from ._session import Session, timeout
from ._settings import Cache
from ._types import Event, Secret
from ._watch import follow

#: The longest wait for the cluster, in seconds, if an earlier value can be used.
PATIENCE = 1
#: After such a wait has failed, earlier values are served at once for so many seconds.
_OUTAGE_PAUSE = 5


@dataclass(slots=True)
class _Entry:
    #: None if the secret does not exist.
    secret: Secret | None = None
    read_at: float = -math.inf
    epoch: int = -1

    def is_younger(self, seconds: float) -> bool:
        """Also returns False once `delete_version_after` has deleted its version, which no watch reports."""
        deleted = None if (secret := self.secret) is None else secret.version.deleted
        return time.monotonic() - self.read_at < seconds and (deleted is None or time.time() < deleted.timestamp())

    def copy(self, mount: str, path: str, *, stale: bool = False) -> Secret:
        if (secret := self.secret) is None:
            raise missing(mount, path)
        return Secret(secret.json, secret.version, stale)


class SecretCache:
    """Serves an entry as current only if the watch has been connected since before the entry was read."""

    def __init__(self, session: Session, mount: str, limits: Cache, read: Callable[[str], Awaitable[Secret]]) -> None:
        self._session, self._mount, self._limits, self._read = session, mount, limits, read
        #: A change removes the entry, so that a running read stores its result nowhere.
        self._entries: dict[str, _Entry] = {}
        #: Grows whenever a change may have been missed.
        self._epoch = 0
        self._watching = self._connected = False
        self._outage_until = 0.0

    def peek(self, path: str) -> Secret | None:
        """Returns a current secret without a call. Any thread may use this."""
        self._session.check_usable()
        entry = self._entries.get(path)
        if entry is None or entry.epoch != self._epoch or not self._connected:
            return None
        return entry.copy(self._mount, path) if entry.is_younger(self._limits.max_age) else None

    async def load(self, path: str) -> Secret:
        self._session.check_loop()
        if not self._watching:
            self._watching = True
            self._session.tasks.start(follow(self._session, self._mount, "", self._apply, self._disconnect))
        entry = self._entries[path] = self._entries.pop(path, _Entry())
        if len(self._entries) > self._limits.entries:
            del self._entries[next(iter(self._entries))]
        if self._is_usable(path, entry):
            try:
                if time.monotonic() >= self._outage_until:
                    with timeout(PATIENCE):
                        return await self._refresh(path, entry)
            except StrongroomError as error:
                if not error.retryable:
                    raise
                self._outage_until = time.monotonic() + _OUTAGE_PAUSE
            if self._is_usable(path, entry):
                return entry.copy(self._mount, path, stale=True)
        return await self._refresh(path, entry)

    def written(self, path: str, *, succeeded: bool) -> None:
        """Lets the client see its own write at once. After a failure, the old value remains the fallback."""
        entry = self._entries.pop(path, None)
        if entry is not None and not succeeded:
            self._entries[path] = replace(entry, epoch=-1)

    async def _refresh(self, path: str, entry: _Entry) -> Secret:
        fresh = _Entry(None, time.monotonic(), self._epoch)
        try:
            fresh.secret = await self._read(path)
        except NotFoundError:
            pass
        except StrongroomError as error:
            if not error.retryable:  # A secret that the server refuses must not return in an outage.
                self._entries.pop(path, None)
            raise
        if fresh.read_at > entry.read_at:
            # The secret comes first, because other threads take it if the epoch and the time are current.
            entry.secret, entry.epoch, entry.read_at = fresh.secret, fresh.epoch, fresh.read_at
        return fresh.copy(self._mount, path)

    def _is_usable(self, path: str, entry: _Entry) -> bool:
        return self._entries.get(path) is entry and entry.is_younger(self._limits.max_stale)

    def _apply(self, event: Event) -> None:
        if not self._connected or event.type == "resync":
            self._epoch += 1
        self._connected, self._outage_until = True, 0.0
        self._entries.pop(event.path, None)

    def _disconnect(self) -> None:
        self._connected = False
