"""The blocking client. It runs the client for asyncio on an event loop in a thread of its own."""

import asyncio
import contextlib
import contextvars
import functools
import os
import threading
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Iterator
from typing import Any, Concatenate, Generic, ParamSpec, Self, TypeVar, Unpack

from . import aio
from ._errors import FORKED, ForkError, OptionsError
from ._settings import Options
from ._types import Credential, Event, Secret

A = TypeVar("A")
B = TypeVar("B")
T = TypeVar("T")
P = ParamSpec("P")


class _Call(Generic[T]):
    """A coroutine for which a thread waits. It takes far less CPU time than a future of `concurrent.futures`."""

    __slots__ = ("_context", "_done", "_task", "_work")

    def __init__(self, work: Coroutine[Any, Any, T]) -> None:
        self._work, self._context, self._done = work, contextvars.copy_context(), threading.Lock()
        self._done.acquire()

    def start(self, loop: asyncio.AbstractEventLoop) -> None:
        self._task = loop.create_task(self._work, context=self._context)
        self._task.add_done_callback(lambda _: self._done.release())

    def cancel(self) -> None:
        self._task.cancel()

    def wait(self) -> None:
        self._done.acquire()

    def result(self) -> T:
        if self._task.cancelled():
            raise OptionsError("the client is closed")
        return self._task.result()


class _Loop:
    def __init__(self) -> None:
        self._pid = os.getpid()
        self._loop, self._stop = asyncio.new_event_loop(), asyncio.Event()
        #: Ensures that no coroutine is submitted after the loop was told to stop.
        self._lock = threading.Lock()
        self._stopped = False
        self._submitted: list[_Call[Any]] = []
        self._thread = threading.Thread(target=self._serve, name="strongroom", daemon=True)
        self._thread.start()

    @property
    def is_running(self) -> bool:
        return not self._stopped and self._pid == os.getpid()

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        if self._pid != os.getpid():  # The lock may belong to a thread of the parent.
            work.close()
            raise ForkError(FORKED)
        with self._lock:
            if self._stopped:
                work.close()
                raise OptionsError("the client is closed")
            self._submitted.append(call := _Call(work))
            first = len(self._submitted) == 1
        try:
            # Each wake-up costs a system call and a switch of threads, so later calls share that of the first.
            if first:
                self._post(self._start_submitted)
            call.wait()
        except BaseException:  # Such as a KeyboardInterrupt.
            self._post(self._start_submitted)
            self._post(call.cancel)
            raise
        return call.result()

    def stop(self) -> None:
        with self._lock:
            if not self._stopped:
                self._stopped = True
                self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join()

    def _post(self, callback: Callable[[], None]) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed, and has ended all calls.
            self._loop.call_soon_threadsafe(callback)

    def _start_submitted(self) -> None:
        with self._lock:
            calls, self._submitted = self._submitted, []
        for call in calls:
            call.start(self._loop)

    def _serve(self) -> None:
        async def serve() -> None:
            await self._stop.wait()
            self._start_submitted()
            # Running calls end with their own errors, such as that of an uncertain write.
            if running := asyncio.all_tasks() - {asyncio.current_task()}:
                await asyncio.wait(running, timeout=1)

        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            runner.run(serve())


class _Blocking(Generic[A]):
    def __init__(self, loop: _Loop, inner: A) -> None:
        self._loop, self._inner = loop, inner


def _blocking(method: Callable[Concatenate[A, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[_Blocking[A], P], T]:
    """Returns a method that waits for the result of a coroutine method."""

    def call(self: _Blocking[A], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return self._loop.run(method(self._inner, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


def _wrapping(
    method: Callable[Concatenate[A, P], B], wrapper: Callable[[_Loop, B], T]
) -> Callable[Concatenate[_Blocking[A], P], T]:
    """Returns a method that wraps the result of another."""

    def call(self: _Blocking[A], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return wrapper(self._loop, method(self._inner, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


def _events(loop: _Loop, events: AsyncGenerator[Event]) -> Generator[Event]:
    async def step() -> Event:
        return await anext(events)

    # When the caller drops this generator, asyncio closes the inner one on its loop.
    while True:
        yield loop.run(step())


class KV(_Blocking[aio.KV]):
    """A mount of the KV engine, version 2."""

    def get(self, path: str) -> Secret:
        """Returns the newest version, from the cache if the client has one. Raises `NotFoundError` if there is none."""
        cache = self._inner._cache
        if cache is not None and (secret := cache.peek(path)) is not None:
            return secret
        return self._loop.run(self._inner.get(path))

    get_version = _blocking(aio.KV.get_version)
    get_many = _blocking(aio.KV.get_many)
    put = _blocking(aio.KV.put)
    put_many = _blocking(aio.KV.put_many)
    delete = _blocking(aio.KV.delete)
    list = _blocking(aio.KV.list)
    metadata = _blocking(aio.KV.metadata)
    watch = _wrapping(aio.KV.watch, _events)


class TransitKey(_Blocking[aio.TransitKey]):
    """A key of the transit engine. Methods with a `version` use the latest one by default."""

    encrypt = _blocking(aio.TransitKey.encrypt)
    decrypt = _blocking(aio.TransitKey.decrypt)
    rewrap = _blocking(aio.TransitKey.rewrap)
    sign = _blocking(aio.TransitKey.sign)
    verify = _blocking(aio.TransitKey.verify)
    hmac = _blocking(aio.TransitKey.hmac)
    verify_hmac = _blocking(aio.TransitKey.verify_hmac)


class Leases(_Blocking[aio.Leases]):
    """The leases of dynamic secrets."""

    lookup = _blocking(aio.Leases.lookup)
    renew = _blocking(aio.Leases.renew)
    revoke = _blocking(aio.Leases.revoke)


class Rotating(_Blocking[aio.Rotating]):
    """A database credential that the client keeps valid. `strongroom.psycopg` and `strongroom.sqlalchemy` use it."""

    @property
    def current(self) -> Credential:
        """The newest credential. Reading it makes no call."""
        return self._inner.current

    next = _blocking(aio.Rotating.next)
    rotate = _blocking(aio.Rotating.rotate)
    checked = _blocking(aio.Rotating.checked)


@contextlib.contextmanager
def _rotating(loop: _Loop, manager: contextlib.AbstractAsyncContextManager[aio.Rotating]) -> Iterator[Rotating]:
    stack = contextlib.AsyncExitStack()
    rotating = loop.run(stack.enter_async_context(manager))
    try:
        yield Rotating(loop, rotating)
    finally:
        if loop.is_running:
            loop.run(stack.aclose())


class Database(_Blocking[aio.Database]):
    """A mount of the database engine."""

    credential = _blocking(aio.Database.credential)
    static_credential = _blocking(aio.Database.static_credential)
    rotating = _wrapping(aio.Database.rotating, _rotating)
    rotating_static = _wrapping(aio.Database.rotating_static, _rotating)


class Client(_Blocking[aio.Client]):
    """A connection to a cluster, for any number of threads. With `auth`, the constructor logs in."""

    def __init__(self, **options: Unpack[Options]) -> None:
        inner = aio.Client(**options)
        super().__init__(_Loop(), inner)
        self.leases = Leases(self._loop, inner.leases)
        try:
            self._loop.run(inner.__aenter__())
        except BaseException:
            self._loop.stop()
            raise

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return repr(self._inner)

    def close(self) -> None:
        """Ends calls, watches and renewals, and revokes nothing. A consumer first reports that it has stopped."""
        if self._loop.is_running:
            with contextlib.suppress(OptionsError):  # Another thread has closed it.
                self._loop.run(self._inner.close())
            self._loop.stop()

    kv = _wrapping(aio.Client.kv, KV)
    database = _wrapping(aio.Client.database, Database)
    transit_key = _wrapping(aio.Client.transit_key, TransitKey)
    read = _blocking(aio.Client.read)
    write = _blocking(aio.Client.write)
    patch = _blocking(aio.Client.patch)
    delete = _blocking(aio.Client.delete)
    list = _blocking(aio.Client.list)
