"""Waits longer for a node that is busy than for one that hangs.

The kernel accepts connections for both. Only a running node answers a knock, and it does so ahead of the handshakes
that wait.
"""

import asyncio
import contextlib
from collections.abc import AsyncGenerator, Awaitable, Callable

#: The longest wait for a new connection without a sign of life.
CONNECT_SECONDS = 5
#: No sign of life makes a client wait longer.
LONGEST_SECONDS = 60

#: A TLS record with an empty ClientHello, and the warning user_canceled.
_KNOCK, _BUSY = bytes([0x16, 3, 1, 0, 4, 1, 0, 0, 0]), bytes([0x15, 3, 3, 0, 2, 1, 90])


async def knock(address: str) -> bool:
    """Returns whether the listener answers that handshakes wait."""
    host, _, port = address.rpartition(":")
    try:
        reader, writer = await asyncio.open_connection(host.strip("[]"), int(port))
        with contextlib.closing(writer):
            writer.write(_KNOCK)
            return await reader.readexactly(len(_BUSY)) == _BUSY
    except OSError, EOFError:
        return False


@contextlib.asynccontextmanager
async def while_alive(
    seconds: float, is_alive: Callable[[], Awaitable[bool]], longest: float = LONGEST_SECONDS, *, answer: float = 0
) -> AsyncGenerator[None]:
    """Works like `asyncio.timeout`. After half of the time it asks for a sign of life, with which that begins again.

    Each question gets at least `answer` seconds, even beyond the time. The first one is asked early to leave room.
    """
    loop = asyncio.get_running_loop()
    end, grace = loop.time() + longest, max(seconds, CONNECT_SECONDS)
    pause = min(seconds / 2, max(seconds / 3, seconds - answer))

    async def ask() -> None:
        while await is_alive() and not limit.expired():
            limit.reschedule(min(end, loop.time() + max(grace, grace / 2 + answer)))
            await asyncio.sleep(grace / 2)

    async with asyncio.timeout(min(longest, max(seconds, pause + answer))) as limit:
        # Most work ends before the first question, and then costs no task.
        asking: list[asyncio.Task[None]] = []
        first = loop.call_later(pause, lambda: asking.append(loop.create_task(ask())))
        try:
            yield
        finally:
            first.cancel()
            for task in asking:
                task.cancel()
