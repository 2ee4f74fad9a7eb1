"""Lets the client run where gevent has turned threads into greenlets.

asyncio knows one running loop and one current task for each real thread, so the blocking client's loop gets a real
thread. gRPC supports the hub of one thread, so its work stays with the application's greenlets: see `in_hub`.
"""

import asyncio
import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from typing import Any

from ._errors import OptionsError

#: The process in which gRPC was prepared, and the hub that it uses there.
_pid = 0
_hub: Any = None


def prepare() -> bool:
    """Returns whether threads are greenlets. gRPC must then wait in gevent's pool, or it would block all of them."""
    global _pid, _hub
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("thread"):
        raise OptionsError("gRPC cannot run in the threads that eventlet has patched: use gevent or real threads")
    if not ((monkey := sys.modules.get("gevent.monkey")) and monkey.is_module_patched("threading")):
        return False
    if _pid != os.getpid():
        from grpc.experimental.gevent import init_gevent

        _pid, _hub = os.getpid(), sys.modules["gevent"].get_hub()
        init_gevent()
    return True


def is_pool_busy() -> bool:
    """A thread of gevent's pool holds a lock of gRPC for a moment after the last channel has closed."""
    return _pid == os.getpid() and len(_hub.threadpool) > 0


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def in_hub[T](work: Callable[[], T]) -> T:
    """Runs work that uses gRPC, or starts or wakes a thread. A loop in a real thread waits for a greenlet to do it."""
    if not _is_beside_hub():
        return work()
    done, outcome = _real_lock(), _Outcome(work)
    done.acquire()
    _spawn(lambda: outcome.run(then=done.release))
    done.acquire()
    return outcome.result()


def soon_in_hub(work: Callable[[], object]) -> None:
    """Works like `in_hub`, but never waits for a greenlet. The greenlets start in the order of these calls."""
    if _is_beside_hub():
        _spawn(work)
    else:
        work()


class RealThread:
    """Runs an event loop beside the greenlets. Their waits for it block only themselves."""

    def __init__(self, serve: Callable[[asyncio.AbstractEventLoop], None]) -> None:
        gevent = sys.modules["gevent"]
        self.lock = _real_lock()
        created, self._ended = gevent.event.AsyncResult(), gevent.event.Event()
        # Without an active watcher, the hub would take a wait for this thread for a deadlock.
        alive = _hub.loop.async_()
        alive.start(lambda: None)

        def end() -> None:
            alive.close()
            self._ended.set()

        def run() -> None:
            try:
                with _own_hub():
                    opening = _Outcome(_LoopBesideHub)
                    opening.run(then=lambda: _spawn(lambda: created.set(opening)))
                    serve(opening.result())
            finally:
                _spawn(end)

        gevent.monkey.get_original("_thread", "start_new_thread")(run, ())
        self.loop: asyncio.AbstractEventLoop = created.get().result()

    def join(self) -> None:
        self._ended.wait()


class _LoopBesideHub(asyncio.SelectorEventLoop):
    def run_in_executor[T, *Args](self, executor: Any, func: Callable[[*Args], T], *args: *Args) -> asyncio.Future[T]:
        """Runs blocking work among the application's greenlets, to which its sockets belong."""
        future: asyncio.Future[T] = self.create_future()
        outcome = _Outcome(lambda: func(*args))

        def settle() -> None:
            if not future.cancelled():
                try:
                    future.set_result(outcome.result())
                except Exception as error:
                    future.set_exception(error)

        def notify() -> None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.call_soon_threadsafe(settle)

        _spawn(lambda: outcome.run(then=notify))
        return future


class _Outcome[T]:
    """Carries a result to another thread. A future of `concurrent.futures` would share a lock of gevent with it."""

    def __init__(self, work: Callable[[], T]) -> None:
        self._work = work
        self._error: Exception | None = None

    def run(self, then: Callable[[], object]) -> None:
        try:
            self._value = self._work()
        except Exception as error:
            self._error = error
        except BaseException as error:  # Such as the SystemExit of a signal's handler, which is for the application.
            self._error = InterruptedError(type(error).__name__)
            raise
        finally:
            then()

    def result(self) -> T:
        if self._error is not None:
            raise self._error
        return self._value


@contextlib.contextmanager
def _own_hub() -> Iterator[None]:
    """The patched selector and sockets of a loop use the hub of its thread."""
    hub = sys.modules["gevent"].get_hub()
    try:
        yield
    finally:
        hub.destroy(destroy_loop=True)


def _is_beside_hub() -> bool:
    return _hub is not None and isinstance(running_loop(), _LoopBesideHub)


def _real_lock() -> Any:
    return sys.modules["gevent.monkey"].get_original("_thread", "allocate_lock")()


def _spawn(work: Callable[[], object]) -> None:
    pid = os.getpid()

    def run() -> None:
        if os.getpid() == pid:  # Unlike threads, greenlets survive a fork.
            work()

    _hub.loop.run_callback_threadsafe(sys.modules["gevent"].spawn_raw, run)
