"""Keeps a token or a database credential valid: renews it, and replaces it before it expires."""

import asyncio
import collections
import contextlib
import contextvars
import itertools
import logging
import random
import time
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass, field
from typing import Any

from ._errors import OptionsError, StrongroomError, without_frames

log = logging.getLogger("strongroom")

#: Prevents a busy loop if the server grants almost no time.
_SHORTEST_PAUSE = 0.2


def backoff(failures: int, limit: float) -> float:
    """Returns a random pause in seconds, whose bound doubles with each failure up to the limit."""
    return min(limit, 0.025 * (1 << min(failures, 20))) * random.uniform(0.5, 1)


async def wait(event: asyncio.Event, seconds: float | None) -> bool:
    """Returns whether the event was set within the time."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()
    return event.is_set()


class Causes:
    """The reasons for which background work has failed since its last success. Each is logged once."""

    def __init__(self) -> None:
        # A message that differs each time must not fill the memory.
        self._known = collections.deque[tuple[str, str, str]](maxlen=16)

    def warn(self, what: str, error: StrongroomError, *, code: str = "") -> None:
        # The messages of an outage name nodes, so they do not count.
        if (cause := (error.code, error.subcode, "" if error.retryable else str(error))) not in self._known:
            self._known.append(cause)
            log.warning("%s: %s", what, error, extra={"code": code or error.code})

    def clear(self) -> None:
        self._known.clear()


class Tasks:
    """The background work of a client."""

    def __init__(self) -> None:
        self._running: set[asyncio.Task[Any]] = set()

    def start[T](self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        # An empty context keeps the time limit of the current call out of the task.
        task = asyncio.create_task(work, context=contextvars.Context())
        self._running.add(task)
        task.add_done_callback(self._running.discard)
        return task

    async def cancel(self) -> None:
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)


class Signal:
    """Wakes all tasks that wait for the next event."""

    def __init__(self) -> None:
        self.next = asyncio.Event()

    def fire(self) -> None:
        self.next.set()
        self.next = asyncio.Event()


@dataclass(eq=False, repr=False)
class Grant[T]:
    value: T
    #: In seconds. None if it never expires.
    ttl: float | None = None
    #: Returns the new TTL.
    renew: Callable[[], Awaitable[float]] | None = None
    #: Set if it must be replaced early.
    superseded: asyncio.Event = field(default_factory=asyncio.Event)
    #: Returns when it has been revoked.
    revoked: Callable[[], Coroutine[Any, Any, None]] | None = None


class Keeper[T]:
    def __init__(
        self,
        kind: str,
        tasks: Tasks,
        acquire: Callable[[], Awaitable[Grant[T]]],
        on_change: Callable[[T | None, T], object] = lambda previous, value: None,
    ) -> None:
        self.current: Grant[T] | None = None
        self.changed = Signal()
        self._kind, self._tasks, self._acquire, self._on_change = kind, tasks, acquire, on_change
        self._replacing: asyncio.Task[StrongroomError | None] | None = None
        self._keeping: asyncio.Task[None] | None = None
        self._not_before = 0.0
        self._causes = Causes()
        self.stopped = False

    async def replace(self, old: Grant[T] | None) -> Grant[T]:
        """Returns the successor of a grant. Simultaneous calls share one request, and for a second its failure."""
        if self.stopped:
            raise OptionsError(f"the {self._kind} is closed")
        if self.current is old:
            if self._replacing is None or (self._replacing.done() and time.monotonic() >= self._not_before):
                self._replacing = self._tasks.start(self._succeed())
            # The request outlives a cancelled caller: it may spend a single-use secret ID, or create a database user.
            await asyncio.wait([replacing := self._replacing])
            if error := OptionsError("the client is closed") if replacing.cancelled() else replacing.result():
                raise without_frames(error)
        assert self.current is not None
        return self.current

    async def attempt(self, old: Grant[T] | None) -> bool:
        """Tries once to replace a grant, for which no caller waits. Returns whether that has succeeded."""
        try:
            await self.replace(old)
        except StrongroomError as error:
            self._causes.warn(f"the {self._kind} could not be replaced", error)
            return False
        return True

    async def stop(self) -> None:
        """Returns once no replacement is running."""
        self.stopped = True
        self.changed.fire()
        if self._replacing is not None:
            await asyncio.wait([self._replacing])
        if self._keeping is not None:
            self._keeping.cancel()

    async def _succeed(self) -> StrongroomError | None:
        start = time.monotonic()  # The server starts the TTL later, so this errs on the early side.
        try:
            grant = await self._acquire()
        except StrongroomError as error:
            self._not_before = time.monotonic() + 1
            return without_frames(error)
        previous, self.current = self.current, grant
        self._causes.clear()
        if self._keeping is not None:
            self._keeping.cancel()
        self._keeping = self._tasks.start(self._keep(grant, start))
        if previous is None or previous.value != grant.value:
            self._on_change(None if previous is None else previous.value, grant.value)
            self.changed.fire()
        return None

    async def _keep(self, grant: Grant[T], start: float) -> None:
        due = _Alarm()
        ends = [grant.superseded.wait(), due.rung.wait(), *([grant.revoked()] if grant.revoked else [])]
        waits = [self._tasks.start(end) for end in ends]
        renewals = self._tasks.start(self._renew(grant, start, due))
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
            for failures in itertools.count():
                if await self.attempt(grant):
                    return
                await asyncio.sleep(1 + backoff(failures, 9))
        finally:
            due.cancel()
            for task in (*waits, renewals):
                task.cancel()

    async def _renew(self, grant: Grant[T], start: float, due: _Alarm) -> None:
        """Renews when about a third of the TTL is left, and sets the alarm to the time at which a successor is due.

        None may be available, so it goes on until one is in use, or the server says that the grant has ended.
        """
        if (full := grant.ttl) is None:
            return
        lifetime: tuple[float, float] | None = (start, full)
        while lifetime is not None:
            (start, ttl), share = lifetime, random.uniform(0.33, 0.43)
            left, reserve = start + ttl - time.monotonic(), full * share
            # A shorter TTL means that the maximum is near, or that an operator has lowered the TTL.
            if grant.renew is not None and ttl >= full:
                reserve = min(reserve / 2, 30)  # In an outage, the end of the lifetime is kept for a replacement.
            due.set(max(left - reserve, _SHORTEST_PAUSE))
            if grant.renew is None or ttl == 0:
                return
            await asyncio.sleep(max(left - ttl * share, _SHORTEST_PAUSE))
            lifetime = await self._renew_once(grant.renew, start + ttl, due, shortened=ttl < full)

    async def _renew_once(
        self, renew: Callable[[], Awaitable[float]], expiry: float, due: _Alarm, *, shortened: bool
    ) -> tuple[float, float] | None:
        """Tries until a renewal succeeds or the grant has ended. Returns the start and the seconds of the new TTL."""
        causes, failures = Causes(), 0
        while True:
            start, failures = time.monotonic(), failures + 1
            try:
                return start, await renew()
            except StrongroomError as error:
                left = expiry - time.monotonic()
                # The server states a TTL in whole seconds. It is no fault that a grant reaches its maximum.
                is_over = not error._recovery and left < 1
                if not (is_over and shortened):
                    causes.warn(f"the {self._kind} could not be renewed", error)
                if error._recovery:
                    # The known expiry is no reason to stop: the server may have renewed the lease before it failed.
                    pause = backoff(failures, min(10, left / 2) if left > 0 else 10)
                else:
                    due.set(0)
                    if is_over or error.subcode == "invalid_token":
                        return None
                    pause = left / 2  # An operator may mend the policy or the role in time.
            await asyncio.sleep(max(pause, _SHORTEST_PAUSE))


class _Alarm:
    """An event that is set at a time, which can be moved until then."""

    def __init__(self) -> None:
        self.rung = asyncio.Event()
        self._timer: asyncio.TimerHandle | None = None

    def set(self, seconds: float) -> None:
        self.cancel()
        self._timer = asyncio.get_running_loop().call_later(seconds, self.rung.set)

    def cancel(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
