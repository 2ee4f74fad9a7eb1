"""The blocking client. It runs the client for asyncio on an event loop in a thread of its own."""

import asyncio
import builtins
import contextlib
import contextvars
import functools
import os
import threading
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Iterator
from typing import Any, Concatenate, Self, Unpack

from . import _green, aio
from ._errors import FORKED, ForkError, OptionsError
from ._node import post
from ._settings import Options, Settings
from ._types import Credential, Data, Event, Secret


class _Call[T]:
    """A coroutine for which a thread waits. It takes far less CPU time than a future of `concurrent.futures`."""

    __slots__ = ("_context", "_done", "_task", "_work")

    def __init__(self, work: Coroutine[Any, Any, T]) -> None:
        self._work, self._context, self._done = work, contextvars.copy_context(), threading.Lock()
        self._done.acquire()

    def start(self, loop: asyncio.AbstractEventLoop) -> None:
        self._task = loop.create_task(self._work, context=self._context)
        self._task.add_done_callback(lambda _: _green.soon_in_hub(self._done.release))

    def cancel(self) -> None:
        self._task.cancel()

    def wait(self) -> None:
        self._done.acquire()

    def result(self) -> T:
        if self._task.cancelled():
            raise OptionsError("the client is closed")
        return self._task.result()


class _Thread:
    """Runs an event loop. Under gevent, `RealThread` takes its place."""

    def __init__(self, serve: Callable[[asyncio.AbstractEventLoop], None]) -> None:
        self.lock, self.loop = threading.Lock(), asyncio.new_event_loop()
        self._thread = threading.Thread(target=serve, args=(self.loop,), name="strongroom", daemon=True)
        self._thread.start()

    def join(self) -> None:
        self._thread.join()


class _Loop:
    def __init__(self) -> None:
        self.pid, self._stop = os.getpid(), asyncio.Event()
        self._stopped = False
        self._submitted: list[_Call[Any]] = []
        self._thread = _green.RealThread(self._serve) if _green.prepare() else _Thread(self._serve)
        self._loop = self._thread.loop
        #: Ensures that no coroutine is submitted after the loop was told to stop.
        self._lock = self._thread.lock

    @property
    def is_running(self) -> bool:
        return not self._stopped and self.pid == os.getpid()

    def run[T](self, work: Coroutine[Any, Any, T]) -> T:
        if self.pid != os.getpid():  # The lock may belong to a thread of the parent.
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
                post(self._loop, self._start_submitted)
            call.wait()
        except BaseException:  # Such as a KeyboardInterrupt.
            post(self._loop, self._start_submitted)
            post(self._loop, call.cancel)
            raise
        return call.result()

    def stop(self) -> None:
        with self._lock:
            if not self._stopped:
                self._stopped = True
                self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join()

    def _start_submitted(self) -> None:
        with self._lock:
            calls, self._submitted = self._submitted, []
        for call in calls:
            call.start(self._loop)

    def _serve(self, loop: asyncio.AbstractEventLoop) -> None:
        async def serve() -> None:
            await self._stop.wait()
            self._start_submitted()
            # Running calls end with their own errors, such as that of an uncertain write.
            if running := asyncio.all_tasks() - {asyncio.current_task()}:
                await asyncio.wait(running, timeout=1)

        asyncio.run(serve(), loop_factory=lambda: loop)


class _Blocking[A]:
    def __init__(self, bind: Callable[[], tuple[_Loop, A]]) -> None:
        self._bind, self._bound = bind, bind()

    def _here(self) -> tuple[_Loop, A]:
        """Returns the loop and the inner object of this process."""
        if self._bound[0].pid != os.getpid():
            self._bound = self._bind()
        return self._bound


def _blocking[A, **P, T](
    method: Callable[Concatenate[A, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[_Blocking[A], P], T]:
    """Returns a method that waits for the result of a coroutine method."""

    def call(self: _Blocking[A], /, *args: P.args, **kwargs: P.kwargs) -> T:
        loop, inner = self._here()
        return loop.run(method(inner, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


def _wrapping[A, **P, B, T](
    method: Callable[Concatenate[A, P], B], wrapper: Callable[[_Loop, B], T]
) -> Callable[Concatenate[_Blocking[A], P], T]:
    """Returns a method that wraps the result of another."""

    def call(self: _Blocking[A], /, *args: P.args, **kwargs: P.kwargs) -> T:
        loop, inner = self._here()
        return wrapper(loop, method(inner, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


def _part[A, **P, B, T](
    method: Callable[Concatenate[A, P], B], cls: Callable[[Callable[[], tuple[_Loop, B]]], T]
) -> Callable[Concatenate[_Blocking[A], P], T]:
    """Returns a method for a part of the client, which follows the client into a forked process."""

    def call(self: _Blocking[A], /, *args: P.args, **kwargs: P.kwargs) -> T:
        def bind() -> tuple[_Loop, B]:
            loop, inner = self._here()
            return loop, method(inner, *args, **kwargs)

        return cls(bind)

    functools.update_wrapper(call, method)
    return call


def _events(loop: _Loop, events: AsyncGenerator[Event]) -> Generator[Event]:
    async def step() -> Event:
        return await anext(events)

    # When the caller drops this generator, asyncio closes the inner one on its loop.
    while True:
        yield loop.run(step())


class FolderSettings(_Blocking[aio.FolderSettings]):
    """The keys of some folders as settings that the client keeps current, also in a forked process."""

    def __init__(self, kv: _Blocking[aio.KV], loaded: aio.FolderSettings) -> None:
        self._kv, self._closed = kv, False
        #: Both are by process, like those of the client.
        self._locks: dict[int, threading.Lock] = {}
        self._followed = {os.getpid(): loaded}
        super().__init__(self._follow)

    def __repr__(self) -> str:
        return repr(self._bound[1])

    @property
    def current(self) -> Data:
        """The newest values, as strings. Take it once for values that belong together."""
        return self._here()[1].current

    @property
    def kept(self) -> builtins.list[str]:
        """The names whose keys are gone, and which keep their last values. They are sorted."""
        return self._here()[1].kept

    next = _blocking(aio.FolderSettings.next)

    def close(self) -> None:
        """Stops following the folders, and withdraws the consumer's reports of them."""
        self._closed = True
        loop, inner = self._bound
        if loop.is_running:
            loop.run(inner.close())

    def _follow(self) -> tuple[_Loop, aio.FolderSettings]:
        if self._closed:
            raise ForkError("these settings are closed")
        loop, kv = self._kv._here()
        with self._locks.setdefault(pid := os.getpid(), threading.Lock()):
            if pid not in self._followed:
                self._followed[pid] = loop.run(kv._inherit(self._bound[1]))
            return loop, self._followed[pid]


def _loading[**P](
    method: Callable[Concatenate[aio.KV, P], Coroutine[Any, Any, aio.FolderSettings]],
) -> Callable[Concatenate[_Blocking[aio.KV], P], FolderSettings]:
    def call(self: _Blocking[aio.KV], /, *args: P.args, **kwargs: P.kwargs) -> FolderSettings:
        return FolderSettings(self, _blocking(method)(self, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


class KV(_Blocking[aio.KV]):
    """A mount of the KV engine, version 2."""

    def get(self, path: str) -> Secret:
        """Returns the newest version, from the cache if the client has one. Raises `NotFoundError` if there is none."""
        loop, inner = self._here()
        if inner._cache is not None and (secret := inner._cache.peek(path)) is not None:
            return secret
        return loop.run(inner.get(path))

    get_version = _blocking(aio.KV.get_version)
    get_many = _blocking(aio.KV.get_many)
    put = _blocking(aio.KV.put)
    put_many = _blocking(aio.KV.put_many)
    delete = _blocking(aio.KV.delete)
    list = _blocking(aio.KV.list)
    metadata = _blocking(aio.KV.metadata)
    watch = _wrapping(aio.KV.watch, _events)
    settings = _loading(aio.KV.settings)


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


def _leases_of(client: aio.Client) -> aio.Leases:
    return client.leases


class Rotating(_Blocking[aio.Rotating]):
    """A database credential that the client keeps valid. `strongroom.psycopg` and `strongroom.sqlalchemy` use it."""

    @property
    def current(self) -> Credential:
        """The newest credential. Reading it makes no call."""
        return self._bound[1].current

    next = _blocking(aio.Rotating.next)
    rotate = _blocking(aio.Rotating.rotate)
    checked = _blocking(aio.Rotating.checked)


@contextlib.contextmanager
def _rotating(loop: _Loop, manager: contextlib.AbstractAsyncContextManager[aio.Rotating]) -> Iterator[Rotating]:
    stack = contextlib.AsyncExitStack()
    rotating = loop.run(stack.enter_async_context(manager))
    try:
        yield Rotating(lambda: (loop, rotating))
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
    """A connection to a cluster, for any number of threads. With `auth`, the constructor logs in.

    A forked process that uses it gets a connection, a login and a cache of its own.
    """

    def __init__(self, **options: Unpack[Options]) -> None:
        self._settings, self._closed = Settings(options), False
        #: Both are by process. A child keeps its parent's objects, whose cleanup would act on shared sockets.
        self._locks: dict[int, threading.Lock] = {}
        self._opened: dict[int, tuple[_Loop, aio.Client]] = {}
        super().__init__(self._open)
        self.leases = _part(_leases_of, Leases)(self)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"Client({', '.join(self._settings.addresses)})"

    @property
    def addresses(self) -> builtins.list[str]:
        """The nodes that calls now use, given or learned, in the order in which they are tried."""
        return self._here()[1].addresses

    def close(self) -> None:
        """Ends calls, watches and renewals, and revokes nothing. A consumer first reports that it has stopped."""
        with self._locks.setdefault(os.getpid(), threading.Lock()):
            self._closed = True
            loop, inner = self._opened.get(os.getpid(), self._bound)
        if loop.is_running:
            with contextlib.suppress(OptionsError):  # Another thread has closed it.
                loop.run(inner.close())
            loop.stop()

    def _open(self) -> tuple[_Loop, aio.Client]:
        with self._locks.setdefault(pid := os.getpid(), threading.Lock()):
            if pid not in self._opened:
                if self._closed:
                    raise OptionsError("the client is closed")
                loop, inner = _Loop(), aio.Client.__new__(aio.Client)
                inner._open(self._settings)
                try:
                    loop.run(inner.__aenter__())
                except BaseException:
                    loop.stop()
                    raise
                self._opened[pid] = loop, inner
            return self._opened[pid]

    kv = _part(aio.Client.kv, KV)
    database = _part(aio.Client.database, Database)
    transit_key = _part(aio.Client.transit_key, TransitKey)
    read = _blocking(aio.Client.read)
    write = _blocking(aio.Client.write)
    patch = _blocking(aio.Client.patch)
    delete = _blocking(aio.Client.delete)
    list = _blocking(aio.Client.list)
