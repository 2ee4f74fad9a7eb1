"""Streams that continue on another node, or with another token."""

import asyncio
import contextlib
from collections.abc import AsyncGenerator, Callable
from typing import Literal

from google.protobuf.message import Message

from ._errors import StrongroomError, without_frames
from ._keeper import Causes, backoff
from ._routes import route_of
from ._session import Session
from ._types import Data, Event
from .v1 import watch_pb2

_TYPES: dict[int, Literal["put", "delete"]] = {watch_pb2.CHANGE_KIND_PUT: "put", watch_pb2.CHANGE_KIND_DELETE: "delete"}


async def resume(
    session: Session, method: str, request: Message, on_disconnect: Callable[[StrongroomError], None]
) -> AsyncGenerator[bytes]:
    """Yields the messages of one connection after another. Each sends the request as it is then."""
    failures, expired, causes = 0, None, Causes()
    method = f"strongroom.v1.{method}"
    while True:
        session.check_loop()
        node = held = None
        was_open = False
        try:
            held = await session.token.replace(expired)
            node = await session.members.pick_patiently()
            headers = session.headers(held.value.text)
            stream = node.stream(method, request.SerializeToString(), headers, node.is_alive)
            with node.streaming():
                async with contextlib.aclosing(stream):
                    async for message in stream:
                        failures, was_open = 0, True
                        causes.clear()
                        yield message
        except StrongroomError as error:
            if node is not None:
                error._about("watch", route_of(method, request).path_of(request))
            on_disconnect(without_frames(error))
            if held is not None and session.needs_login(error, held):
                expired = held
            elif not error.retryable:
                raise
            elif node is not None:
                # A whole fleet loses its open streams at once, and the other nodes have enough to do with those.
                session.members.leave(node, quietly=was_open)
            if (failures := failures + 1) >= 2 * len(session.members.usable) or error.subcode == "untrusted":
                causes.warn("a watch has no connection, and keeps trying", error)
        session.check_usable()
        await asyncio.sleep(backoff(failures, 2))


async def watch(
    session: Session, request: watch_pb2.WatchRequest, on_disconnect: Callable[[], None] = lambda: None
) -> AsyncGenerator[Event]:
    """Continues after the last revision that it has delivered."""
    messages = resume(session, "WatchService/Watch", request, lambda _: on_disconnect())
    async with contextlib.aclosing(messages):
        async for message in messages:
            response = watch_pb2.WatchResponse.FromString(message)
            request.after = response.revision
            yield _event(response)


async def follow(
    session: Session, mount: str, path: str, handle: Callable[[Event], None], on_disconnect: Callable[[], None]
) -> None:
    """Runs a watch for the library itself until it is cancelled, and pauses after each refusal."""
    causes = Causes()
    while True:
        try:
            async for event in watch(session, watch_pb2.WatchRequest(mount=mount, path=path), on_disconnect):
                causes.clear()
                handle(event)
        except StrongroomError as error:
            causes.warn(f"a watch of {mount} was refused", error)
        finally:
            on_disconnect()  # Also when the end of its event loop cancels the task.
        await asyncio.sleep(30)


def _event(response: watch_pb2.WatchResponse) -> Event:
    if not response.HasField("change"):
        return Event("resync" if response.HasField("resync") else "bookmark", response.revision, "", 0, None)
    change = response.change
    data = Data(change.data) if change.HasField("data") else None
    return Event(_TYPES.get(change.kind, "metadata"), response.revision, change.path, change.version, data)
