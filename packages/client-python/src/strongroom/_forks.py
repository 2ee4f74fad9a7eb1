"""Closes the process's connections before it forks. If a thread is inside gRPC then, the child's own calls may crash.

The parent connects again at its next call, and its watches continue.
"""

import asyncio
import contextlib
import os
import threading
import time
import weakref
from pathlib import Path
from typing import Protocol

from . import _green

#: The longest wait for running calls. A call that is cut off is repeated as after any broken connection.
_DRAIN_SECONDS = 2
_POLL_SECONDS = 0.01
_GRPC_THREADS = (b"event_engine", b"grpc_", b"lifeguard")


class Connected(Protocol):
    def disconnect(self) -> None: ...


#: The nodes that have a channel.
connected: weakref.WeakSet[Connected] = weakref.WeakSet()
# These are sets, because threads can change them without a lock, and a lock from before gevent's patches would block.
_forking: set[int] = set()
_calls: set[object] = set()


class Outside:
    """Waits for a fork to pass, and delays the next one until the end of the block."""

    async def __aenter__(self) -> None:
        _calls.add(self)
        while _forking:
            _calls.discard(self)
            await asyncio.sleep(_POLL_SECONDS)
            _calls.add(self)

    async def __aexit__(self, *_: object) -> None:
        _calls.discard(self)


def _before() -> None:
    _forking.add(threading.get_ident())
    # The calls of an event loop cannot end while its own thread waits.
    deadline = time.monotonic() + (0 if _green.running_loop() else _DRAIN_SECONDS)
    while _calls and time.monotonic() < deadline:
        time.sleep(_POLL_SECONDS)
    if connected:
        _disconnect()
        time.sleep(5 * _POLL_SECONDS)
    # A child hangs if gRPC's threads were still ending. They stay if the application has channels of its own.
    deadline = time.monotonic() + _DRAIN_SECONDS
    while (_has_grpc_threads() or _green.is_pool_busy()) and time.monotonic() < deadline:
        _disconnect()
        time.sleep(_POLL_SECONDS)


def _disconnect() -> None:
    for node in list(connected):
        node.disconnect()


def _has_grpc_threads() -> bool:
    """Only Linux tells the names of threads."""
    tasks = Path("/proc/self/task")
    for task in tasks.iterdir() if tasks.is_dir() else []:
        with contextlib.suppress(OSError):
            if (task / "comm").read_bytes().startswith(_GRPC_THREADS):
                return True
    return False


def _after_in_child() -> None:
    _forking.clear()
    _calls.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_before, after_in_parent=lambda: _forking.discard(threading.get_ident()), after_in_child=_after_in_child
    )
