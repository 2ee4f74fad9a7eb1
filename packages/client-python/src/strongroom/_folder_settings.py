"""The keys of some folders as settings, which a watch keeps current."""

import asyncio
import time
from typing import Self

from ._cache import PATIENCE
from ._errors import OptionsError, SettingsError, StrongroomError, without_frames
from ._folder_reader import FolderReader, folder_of
from ._keeper import Causes, Signal, backoff, log, wait
from ._reporter import Reporter
from ._session import Session, timeout
from ._settings_state import SettingsRules, SettingsState
from ._types import Data, Event, encode
from ._watch import follow

#: The changes of so many seconds share a read.
_SETTLE_SECONDS = 0.1
#: The folders are also read this often, in case the watch is refused.
_POLL_SECONDS = 300


class FolderSettings:
    """The keys of some folders as settings that the client keeps current."""

    def __init__(
        self, session: Session, reporter: Reporter, reader: FolderReader, rules: SettingsRules, state: SettingsState
    ) -> None:
        self._session, self._reporter, self._reader, self._rules = session, reporter, reader, rules
        self._state, self._values = state, _values_of(state)
        self._changed, self._due, self._connected = Signal(), asyncio.Event(), asyncio.Event()
        self._causes, self._closed = Causes(), False
        self._tasks: list[asyncio.Task[None]] = []

    def __repr__(self) -> str:
        return f"FolderSettings({self._reader.mount}: {', '.join(self._rules.folders)})"

    @property
    def current(self) -> Data:
        """The newest values, as strings. Reading it makes no call. Take it once for values that belong together."""
        self._session.check_process()
        return self._values

    @property
    def kept(self) -> list[str]:
        """The names whose keys are gone, and which keep their last values. They are sorted."""
        self._session.check_process()
        return self._state.kept

    async def next(self, known: Data) -> Data:
        """Waits until the current values differ from the known ones, and returns them.

        It raises `OptionsError` when the settings or their client are closed.
        """
        while self.current == known:
            if self._closed:
                raise OptionsError("the settings are closed")
            await self._changed.next.wait()
        return self.current

    async def close(self) -> None:
        """Stops following the folders, and withdraws the consumer's reports of them."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        self._reporter.hold_all(self, ())

    def _start(self) -> Self:
        mount, folders = self._reader.mount, self._rules.folders
        self._reporter.hold_all(self, self._state.reports(mount))
        # Several folders share one stream, which has only the secrets that the token may read.
        watching = follow(self._session, mount, "" if folders[1:] else folders[0], self._handle, self._connected.clear)
        self._tasks = [self._session.tasks.start(work) for work in (self._follow(), watching)]
        self._tasks[0].add_done_callback(self._end)
        return self

    async def _resume(self) -> Self:
        """Starts with the state of a parent process, which may be old by now."""
        with timeout(PATIENCE):
            await self._renew()
        return self._start()

    def _end(self, _: object) -> None:
        self._closed = True
        self._changed.fire()

    def _handle(self, event: Event) -> None:
        concerns = event.type != "bookmark" and folder_of(event.path) in self._rules.folders
        # A change may lie between the last read and the start of the watch.
        if concerns or event.type == "resync" or not self._connected.is_set():
            self._connected.set()
            self._due.set()

    async def _follow(self) -> None:
        failures = 0
        while True:
            await wait(self._due, 1 + backoff(4 + failures, 60) if failures else self._until_next_read())
            await asyncio.sleep(_SETTLE_SECONDS)
            self._due.clear()
            failures = 0 if await self._renew() else failures + 1

    def _until_next_read(self) -> float:
        """A version that expires causes no event. If this clock is ahead of the cluster's, the read is repeated."""
        ends = [end for secrets in self._state.secrets.values() for each in secrets if (end := each.version.deleted)]
        return min([_POLL_SECONDS, *(max(abs(end.timestamp() - time.time()), 1) for end in ends)])

    async def _renew(self) -> bool:
        """Returns whether all folders are current."""
        try:
            self._adopt(self._rules.next(self._state, await self._reader.read(self._rules.folders)))
            failures = self._state.failures
        except StrongroomError as error:
            failures = [without_frames(error)]
        for failure in failures:
            self._causes.warn("settings keep their last values", failure)
        if not failures:
            self._causes.clear()
        return not failures

    def _adopt(self, state: SettingsState) -> None:
        known, self._state = set(self._state.kept), state
        if (values := _values_of(state)) != self._values:
            self._values = values
            self._changed.fire()
        self._reporter.hold_all(self, state.reports(self._reader.mount))
        for name in state.kept:
            if name not in known:
                text = "%s is gone from %s. The settings keep what is gone until they are loaded again."
                log.warning(text, name, state.supply[name].secret.path, extra={"code": SettingsError.code})


def _values_of(state: SettingsState) -> Data:
    return Data(encode({name: each.value for name, each in state.supply.items()}))
