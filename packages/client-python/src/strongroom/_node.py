"""The connection to one node.

It uses gRPC's blocking interface, whose threads report to the event loop. `grpc.aio` has one poller for the whole
process, which neither survives a fork nor suits several event loops. For gevent's sake, the loop uses gRPC's objects
only through `in_hub` and `soon_in_hub`.
"""

import asyncio
import contextlib
import hashlib
import queue
import socket
import ssl
import threading
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator
from typing import Any

import grpc

from . import _forks
from ._errors import StrongroomError, UnavailableError, no_response, refusal
from ._green import in_hub, soon_in_hub
from ._patience import CONNECT_SECONDS, LONGEST_SECONDS, knock, while_alive
from ._settings import Settings
from .v1 import batch_pb2

Headers = tuple[tuple[str, str], ...]

_OPTIONS = {
    "grpc.enable_retries": 0,  # The session retries on other nodes.
    "grpc.enable_http_proxy": 0,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.service_config_disable_resolution": 1,
    "grpc.dns_min_time_between_resolutions_ms": 1000,
    "grpc.max_send_message_length": 4 << 20,
    "grpc.max_receive_message_length": 64 << 20,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1000,
    # In spite of its name, the time limit of a connection attempt. Without signs of life, `Node` ends it much sooner.
    "grpc.min_reconnect_backoff_ms": LONGEST_SECONDS * 1000,
    # Pings end the calls and watches of a node that hangs or has vanished.
    "grpc.keepalive_time_ms": 10_000,
    "grpc.keepalive_timeout_ms": 6000,
    "grpc.http2.ping_timeout_ms": 6000,
    "grpc.http2.max_pings_without_data": 0,
}
_BROKEN = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "UNKNOWN", "INTERNAL"}
#: Only these texts show that gRPC had no connection for a call. After any other, the node may have received it.
_NOT_SENT = ("failed to connect to all addresses", "errors resolving", "DNS resolution failed")
#: gRPC's texts for a certificate of another CA, and for one without the node's name.
_UNTRUSTED = ("CERTIFICATE_VERIFY_FAILED", "Hostname Verification", "is not in peer certificate")
_REJECTED = {"INVALID_ARGUMENT", "UNAUTHENTICATED", "PERMISSION_DENIED", "NOT_FOUND"}
_NO_CONNECTION = "it completes no handshake"
_IDLE, _CONNECTING, _READY = range(3)

#: A node sends a message at least every 10 s. Pings prove nothing, because a proxy answers them itself.
_SILENCE_SECONDS = 20
#: The time in which calls can end on a channel that has been replaced.
_RETIRED_SECONDS = 60
#: A stream takes calls for so many seconds, so that a server or proxy can close the connection without breaking it.
_BATCH_SECONDS = 10
#: Half of the server's limit, because it counts a result for a moment after the client has received it.
_BATCH_CALLS = 256
#: A message is sent once it has this size, and a longer request is sent alone. The server accepts 64 KiB.
_BATCH_BYTES = 16 << 10


class Node:
    def __init__(self, address: str, settings: Settings) -> None:
        self.address = address
        self._settings = settings
        self._channel: grpc.Channel | None = None
        #: The client certificate, its key and the CAs of the channel, and the time of the next look at their files.
        self._pair: tuple[bytes, bytes] | None = None
        self._ca: bytes | None = None
        self._files_due = 0.0
        #: Channels with an earlier certificate, on which calls may still run.
        self._retired: set[grpc.Channel] = set()
        self._batch: _Batch | None = None
        self._busy_until = 0.0
        #: The start of the attempt to connect, or the node's last sign of life since. None while it is connected.
        self._heard: float | None = None
        self._closed = False

    @property
    def is_connecting(self) -> bool:
        return self._heard is not None

    @property
    def is_closed(self) -> bool:
        return self._closed

    async def call(self, method: str, request: bytes, headers: Headers, timeout: float, *, batchable: bool) -> bytes:
        """Makes one attempt. Frequent calls share a stream, which takes far less CPU time on both sides."""
        async with _forks.Outside():
            return await self._call(method, request, headers, timeout, batchable)

    async def _call(self, method: str, request: bytes, headers: Headers, timeout: float, batchable: bool) -> bytes:
        channel = self._current() or await self._connect(timeout)
        if self._batch is None or not self._batch.has_room:
            start = time.monotonic()
            channel = await self._connected(channel, timeout)
            timeout = max(0.001, timeout - (time.monotonic() - start))
        now = time.monotonic()
        busy, self._busy_until = now < self._busy_until, now + 0.1 if batchable else self._busy_until
        if busy and batchable and len(request) <= _BATCH_BYTES:
            if self._batch is None or self._batch.headers != headers or now > self._batch.until:
                self._batch = _Batch(self.address, channel, headers)
            if self._batch.has_room and (response := await self._batch.call(method, request, timeout)) is not None:
                return response
        return await self._call_alone(channel, method, request, headers, timeout)

    async def _call_alone(
        self, channel: grpc.Channel, method: str, request: bytes, headers: Headers, timeout: float
    ) -> bytes:
        loop = asyncio.get_running_loop()
        outcomes: asyncio.Queue[bytes | StrongroomError] = asyncio.Queue()

        def finish(call: Any) -> None:
            outcome = bytes(call.result()) if call.code() == grpc.StatusCode.OK else self._failure(call)
            post(loop, outcomes.put_nowait, outcome)

        def start() -> Any:
            stub: Any = channel.unary_unary(f"/{method}")
            call = stub.future(request, timeout=timeout, metadata=headers)
            call.add_done_callback(finish)
            return call

        call = in_hub(start)
        try:
            outcome = await outcomes.get()
        finally:
            soon_in_hub(call.cancel)
        if isinstance(outcome, StrongroomError):
            raise outcome
        return outcome

    async def knock(self) -> bool:
        """Returns whether the node answers that handshakes wait. That extends the time for the connection."""
        if (busy := await knock(self.address)) and self._heard is not None:
            self._heard = time.monotonic()
        return busy

    async def stream(
        self, method: str, request: bytes, headers: Headers, is_alive: Callable[[], Awaitable[bool]]
    ) -> AsyncGenerator[bytes]:
        """Yields the messages of a stream that has no regular end. Signs of life extend the wait for the first."""
        async with _forks.Outside():
            channel = self._current() or await self._connect(self._settings.timeout)
            try:
                async with while_alive(CONNECT_SECONDS, self.knock):
                    channel = await self._connected(channel, LONGEST_SECONDS)
            except TimeoutError:
                raise no_response(self.address, _NO_CONNECTION, sent=False) from None
            stub: Any = in_hub(lambda: channel.unary_stream(f"/{method}"))
            call = in_hub(lambda: stub(request, metadata=headers))
        loop, room = asyncio.get_running_loop(), in_hub(lambda: threading.Semaphore(64))
        messages: asyncio.Queue[bytes | None] = asyncio.Queue()

        def deliver(message: bytes | None) -> None:
            post(loop, messages.put_nowait, message)
            if message is not None:
                room.acquire()

        _read_in_thread(call, deliver)
        try:
            async with while_alive(_SILENCE_SECONDS, is_alive):
                message = await messages.get()
            while message is not None:
                soon_in_hub(room.release)
                yield message
                async with asyncio.timeout(_SILENCE_SECONDS):
                    message = await messages.get()
        except TimeoutError:
            raise no_response(self.address, "the stream is silent", sent=True) from None
        finally:
            soon_in_hub(call.cancel)
            soon_in_hub(lambda: room.release(2))
        raise in_hub(lambda: self._failure(call))

    def close(self) -> None:
        self._closed = True
        self.disconnect()

    def disconnect(self) -> None:
        """Ends all calls and streams. Any thread may use this."""
        _forks.connected.discard(self)
        channel, self._channel, self._batch = self._channel, None, None
        if channel is not None:
            in_hub(channel.close)
        while self._retired:
            in_hub(self._retired.pop().close)

    def _current(self) -> grpc.Channel | None:
        """Returns no channel if its files have changed: a channel keeps the certificates that it was made with."""
        identity, ca, old = self._settings.identity, self._settings.ca, self._channel
        if (identity or ca) and old is not None and time.monotonic() >= self._files_due:
            self._files_due = time.monotonic() + 1
            is_renewed = identity is not None and identity.current() != self._pair
            # Only the next handshake needs the new CAs.
            if is_renewed or (ca is not None and _state_of(old, connect=False) != _READY and ca.current() != self._ca):
                self._channel = self._batch = None
                self._retired.add(old)
                asyncio.get_running_loop().call_later(_RETIRED_SECONDS, self._close_retired, old)
        return self._channel

    def _close_retired(self, channel: grpc.Channel) -> None:
        self._retired.discard(channel)
        in_hub(channel.close)

    async def _connected(self, channel: grpc.Channel, timeout: float) -> grpc.Channel:
        """Waits until the channel is connected or refused. Replaces it first if its attempt has taken too long."""
        start, state = time.monotonic(), _state_of(channel)
        if state not in (_IDLE, _READY) and self._heard is not None and start - self._heard > CONNECT_SECONDS:
            self._channel = self._batch = None
            in_hub(channel.close)
            channel = await self._connect(timeout)
            state = _state_of(channel)
        if state == _IDLE or self._heard is None:
            self._heard = start
        while state in (_IDLE, _CONNECTING):
            now = time.monotonic()
            if now - start >= timeout or now - (self._heard or now) > CONNECT_SECONDS:
                raise no_response(self.address, _NO_CONNECTION, sent=False)
            await asyncio.sleep(min(0.1, max(0.001, (now - start) / 8)))
            state = _state_of(channel)
        if state is None:
            raise no_response(self.address, "the connection was closed", sent=False)
        if state == _READY:
            self._heard = None
        return channel

    async def _connect(self, timeout: float) -> grpc.Channel:
        settings = self._settings
        ca = settings.ca.current() if settings.ca else None
        if settings.fingerprint and not settings.insecure and not self._closed:
            ca = await asyncio.to_thread(self._pinned_ca, timeout)
        if self._closed:
            raise UnavailableError("the client is closed")
        if self._channel is None:
            _forks.connected.add(self)
            self._heard, self._ca = None, ca
            options: list[tuple[str, int | str]] = list(_OPTIONS.items())
            self._pair = settings.identity.current() if settings.identity else None
            if settings.insecure:
                self._channel = in_hub(lambda: grpc.insecure_channel(f"dns:///{self.address}", options))
            else:
                options += [("grpc.ssl_target_name_override", settings.server_name)] if settings.server_name else []
                cert, key = self._pair or (None, None)
                trust = grpc.ssl_channel_credentials(ca, key, cert)
                self._channel = in_hub(lambda: grpc.secure_channel(f"dns:///{self.address}", trust, options))
        return self._channel

    def _pinned_ca(self, timeout: float) -> bytes:
        """Returns the certificate with the fingerprint from the node's chain. Nothing is sent on this connection."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols(["h2"])
        host, _, port = self.address.rpartition(":")
        try:
            with context.wrap_socket(socket.create_connection((host.strip("[]"), int(port)), timeout)) as tls:
                chain: list[bytes] = tls.get_unverified_chain()
        except OSError as error:
            raise no_response(self.address, str(error), sent=False) from error
        for der in chain:
            if hashlib.sha256(der).hexdigest() == self._settings.fingerprint:
                return ssl.DER_cert_to_PEM_cert(der).encode()
        reason = "the certificate is not from the CA with the fingerprint in STRONGROOM_CA_FINGERPRINT"
        raise no_response(self.address, reason, sent=False, untrusted=True)

    def _failure(self, call: Any) -> StrongroomError:
        trailer, details = dict(call.trailing_metadata() or ()), call.details() or "the stream ended"
        code, subcode, request_id = (trailer.get(f"strongroom-{n}", "") for n in ("code", "subcode", "request-id"))
        if code:
            error = refusal(code, details, subcode, request_id)
            error._rejected = call.code().name in _REJECTED
            return error
        # Node's HTTP/2 server can reset a stream that opens just as another closes at the connection's limit.
        if call.code().name in _BROKEN or call.code() == grpc.StatusCode.OK or "RST_STREAM" in details:
            untrusted = any(text in details for text in _UNTRUSTED)
            return no_response(self.address, details, sent=not details.startswith(_NOT_SENT), untrusted=untrusted)
        return StrongroomError(details)


class _Batch:
    """One stream of BatchService.

    It takes no call until the server has responded on it, so a proxy that cannot run it loses none.
    """

    def __init__(self, address: str, channel: grpc.Channel, headers: Headers) -> None:
        self.headers, self.until = headers, time.monotonic() + _BATCH_SECONDS
        self._address, self._loop = address, asyncio.get_running_loop()
        self._confirmed = self._retired = False
        self._last_id = self._size = 0
        #: A call stays here until the server has answered it.
        self._pending: dict[int, asyncio.Future[bytes | None]] = {}
        self._next = batch_pb2.RunRequest()
        self._outbox = in_hub(queue.SimpleQueue[bytes | None])
        run: Any = in_hub(lambda: channel.stream_stream("/strongroom.v1.BatchService/Run"))
        self._stream = in_hub(lambda: run(iter(self._outbox.get, None), metadata=headers))
        self._timer = self._loop.call_later(_BATCH_SECONDS, self._retire)
        _read_in_thread(self._stream, lambda message: post(self._loop, self._receive, message))

    @property
    def has_room(self) -> bool:
        return self._confirmed and not self._retired and len(self._pending) < _BATCH_CALLS

    async def call(self, method: str, request: bytes, timeout: float) -> bytes | None:
        """Returns None if the node has not started the call. The calls of one turn of the loop share a message."""
        self._last_id += 1
        result: asyncio.Future[bytes | None] = self._loop.create_future()
        self._pending[self._last_id] = result
        timeout_ms = max(1, int(min(timeout * 1000, 2**31 - 1)))
        self._next.calls.add(id=self._last_id, method=method, request=request, timeout_ms=timeout_ms)
        if not self._size:
            self._loop.call_soon(self._flush)
        self._size += len(request) + len(method) + 32
        if self._size > _BATCH_BYTES:
            self._flush()
        timer = self._loop.call_later(timeout, self._fail, result, "the deadline has passed")
        try:
            return await result
        finally:
            timer.cancel()

    def _flush(self) -> None:
        if self._size:
            self._send(self._next.SerializeToString())
            self._next, self._size = batch_pb2.RunRequest(), 0

    def _send(self, message: bytes | None) -> None:
        soon_in_hub(lambda: self._outbox.put(message))

    def _receive(self, message: bytes | None) -> None:
        if message is None:
            return self._end()
        response = batch_pb2.RunResponse.FromString(message)
        self._confirmed, self._retired = True, self._retired or response.closing
        for each in response.results:
            result = self._pending.pop(each.id, None)
            if result is None or result.done():
                continue
            if each.HasField("error"):
                result.set_exception(refusal(each.error.code, each.error.message, each.error.subcode, each.request_id))
            else:
                result.set_result(each.response)

    def _retire(self) -> None:
        self._retired = True
        idle = all(result.done() for result in self._pending.values())
        if idle:
            self._send(None)
            self._timer = self._loop.call_later(1, soon_in_hub, self._stream.cancel)
        else:
            self._timer = self._loop.call_later(1, self._retire)

    def _end(self) -> None:
        self._retired = True
        self._timer.cancel()
        self._send(None)
        code, details = in_hub(lambda: (self._stream.code(), self._stream.details()))
        for result in self._pending.values():
            if code != grpc.StatusCode.OK:
                self._fail(result, details)
            elif not result.done():
                result.set_result(None)

    def _fail(self, result: asyncio.Future[bytes | None], reason: str) -> None:
        if not result.done():
            result.set_exception(no_response(self._address, reason, sent=True))


def _state_of(channel: grpc.Channel, *, connect: bool = True) -> int | None:
    """By default, begins to connect an idle channel. Returns None for a closed one.

    The public `subscribe` would start a thread that polls, and that fails if the channel is closed meanwhile.
    """
    try:
        return int(in_hub(lambda: channel._channel.check_connectivity_state(connect)))  # type: ignore[attr-defined]
    except ValueError:
        return None


def _read_in_thread(stream: Iterator[bytes], deliver: Callable[[bytes | None], None]) -> None:
    """Delivers each message, and None at the end."""

    def read() -> None:
        with contextlib.suppress(grpc.RpcError):  # The stream keeps its status.
            for message in stream:
                deliver(message)
        deliver(None)

    soon_in_hub(lambda: threading.Thread(target=read, name="strongroom-stream", daemon=True).start())


def post(loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *args: object) -> None:
    with contextlib.suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(callback, *args)
