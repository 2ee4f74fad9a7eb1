"""Reports the secrets that the program uses. A failure is not passed on, because the cluster still serves secrets."""

import asyncio
import contextlib
import itertools
import random
from collections.abc import Iterable
from urllib.parse import quote

from ._errors import OutcomeUnknownError, StrongroomError
from ._keeper import Tasks, backoff
from ._node import Headers
from ._process_slot import ProcessSlot
from ._session import Session
from ._types import Version, encode
from .v1 import logical_pb2 as pb

#: The version of a secret that is in use. That of a folder, whose path ends in a slash, is empty.
Report = dict[str, str | int]

_PATHS_PER_CALL = 256
#: The server ignores a longer name.
_HEADER_LENGTH_MAX = 1024


def version_report(version: Version) -> Report:
    return {"version": version.number, "time": version.created.isoformat(timespec="milliseconds")}


def _lag(report: Report) -> tuple[bool, int]:
    """Of several reports of a path, the one that is further behind counts."""
    return "kept" in report, -int(report.get("version", 0))


class Reporter:
    def __init__(self, session: Session) -> None:
        self._session, self._name, self._tasks = session, session.settings.consumer, Tasks()
        #: By holder and path. The reporter itself holds what calls have returned.
        self._held: dict[object, dict[str, Report]] = {}
        #: The paths whose state the cluster may not know.
        self._due: set[str] = set()
        self._wake = asyncio.Event()
        self._period = 600.0
        #: The cluster has refused a report, so only the next refresh or login tries again.
        self._refused = False
        self._started = False
        self._slot: ProcessSlot | None = None
        self._headers: Headers = ()
        session.consumer_headers = self._claim_name

    def hold(self, path: str, report: Report | None) -> None:
        """Records the version in use, or with None that the secret is no longer used."""
        self._store(self, path, report)

    def hold_all(self, holder: object, reports: Iterable[tuple[str, Report]]) -> None:
        """Replaces all that a holder has reported."""
        held = dict(sorted(reports, key=lambda each: _lag(each[1])))
        for path in held.keys() | self._held.get(holder, ()):
            self._store(holder, path, held.get(path))

    def _store(self, holder: object, path: str, report: Report | None) -> None:
        if self._name is None or self._held.get(holder, {}).get(path) == report:
            return
        if report is not None:
            self._held.setdefault(holder, {})[path] = report
        else:
            del self._held[holder][path]
            if not self._held[holder]:
                del self._held[holder]
        self._due.add(path)
        self._wake.set()
        if not self._started:
            self._started = True
            for work in (self._send_changes(), self._repeat_in_time(), self._repeat_after_logins()):
                self._tasks.start(work)

    async def close(self) -> None:
        """Reports that no secret is in use any more."""
        self._started = True
        await self._tasks.cancel()
        try:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(2):
                    await self._send()  # The cluster ignores the withdrawal of a report that it has not got.
                    self._due.update(*self._held.values())
                    self._held.clear()
                    await self._send()
        finally:
            if self._slot is not None:
                self._slot.release()

    def _claim_name(self) -> Headers:
        """Returns the header that names the consumer's reads. A process takes its slot at its first call."""
        if self._name is not None and self._slot is None:
            self._slot = ProcessSlot(self._name)
            parts = (self._name.host, self._name.instance, self._slot.process or "1")
            name = "/".join(quote(part, safe="", errors="replace") for part in parts)
            self._headers = (("strongroom-consumer", name),) if len(name) <= _HEADER_LENGTH_MAX else ()
        return self._headers

    async def _send_changes(self) -> None:
        pause = 0.0
        while await self._wake.wait():
            await asyncio.sleep(pause)
            if self._due:
                pause = 0.1  # After the first report, the changes of a moment share a call.
            self._wake.clear()
            for failures in itertools.count():
                if await self._send():
                    break
                await asyncio.sleep(1 + backoff(failures, 60))

    async def _repeat_in_time(self) -> None:
        await asyncio.sleep(random.uniform(0, self._period))  # Spreads consumers that have started together.
        while True:
            self._repeat()
            await asyncio.sleep(self._period)

    async def _repeat_after_logins(self) -> None:
        """Repeats the reports after each login, because the previous token may have been unable to report."""
        while await self._session.token.changed.next.wait():
            self._repeat()

    def _repeat(self) -> None:
        self._refused = False
        self._due.update(*self._held.values())
        self._wake.set()

    def _report_of(self, path: str) -> Report | None:
        return max((held[path] for held in self._held.values() if path in held), key=_lag, default=None)

    async def _send(self) -> bool:
        """Returns False if it should be called again after a pause."""
        token = self._session.token.current
        while self._name and self._due and not self._refused and token and not token.value.limited:
            sent = {path: self._report_of(path) for path in itertools.islice(self._due, _PATHS_PER_CALL)}
            body = {
                "host": self._name.host,
                "instance": self._name.instance,
                **({"process": self._slot.process} if self._slot and self._slot.process else {}),
                "secrets": [{"path": path, **report} for path, report in sent.items() if report],
                "released": [path for path, report in sent.items() if report is None],
            }
            if folders := [path for path, report in sent.items() if report == {}]:
                body["folders"] = folders
            try:
                response = await self._session.execute(pb.OPERATION_WRITE, "sys/consumer-reports", body=encode(body))
                period = response.data.get("refresh_seconds")
            except StrongroomError as error:
                if error.retryable or isinstance(error, OutcomeUnknownError):
                    return False
                period = None
            if period:
                self._period = float(period)
                self._due -= {path for path, report in sent.items() if self._report_of(path) == report}
            else:
                self._refused = True
        return True
