"""Makes calls with failover between the nodes, and with a token that stays valid."""

import asyncio
import contextlib
import itertools
import os
import re
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any, NamedTuple

from google.protobuf.message import Message

from . import _green
from ._errors import (
    FORKED,
    ForkError,
    NotCommittedError,
    NotFoundError,
    OptionsError,
    OutcomeUnknownError,
    ResponseError,
    StrongroomError,
    UnavailableError,
    no_response,
    without_frames,
)
from ._keeper import Grant, Keeper, Tasks, backoff, wait
from ._members import DOUBT_SECONDS, PROBE_SECONDS, Member, Members
from ._methods import TokenFile, WrappedAppRole
from ._node import Headers
from ._paths import NODE_PATH, REPEATABLE
from ._patience import while_alive
from ._refusals import Refusals
from ._routes import route_of
from ._settings import Settings, checked_token
from ._types import Response, encode
from .v1 import logical_pb2, token_pb2

#: These refusals also decide earlier attempts: one that had taken effect would have been answered from its key.
_SETTLING = {"check_and_set_mismatch", "check_and_set_required", "invalid_request", "invalid_field"}
#: The server might execute a repeated write to these paths twice.
_IGNORES_KEY = re.compile(rf"(?!sys/({REPEATABLE}))(?is:(.*/)?sys/)")
_NODE_PATH = re.compile(NODE_PATH)
_TOKEN_FILE_SECONDS = 2

_timeout: ContextVar[float | None] = ContextVar("timeout", default=None)


@contextlib.contextmanager
def timeout(seconds: float) -> Iterator[None]:
    """Gives each call in the block this time limit, in place of its client's. Nothing extends it."""
    if not seconds > 0:
        raise OptionsError("the timeout must be positive")
    previous = _timeout.set(seconds)
    try:
        yield
    finally:
        _timeout.reset(previous)


def idempotency_key() -> str:
    """Returns a UUIDv7 (RFC 9562 §5.7). Those of `uuid.uuid7` stay ahead if the clock is set back, and are refused."""
    bits = time.time_ns() // 1_000_000 << 80 | int.from_bytes(os.urandom(10))
    return str(uuid.UUID(int=bits & ~(0xF << 76 | 0x3 << 62) | 0x7 << 76 | 0x2 << 62))


class Token(NamedTuple):
    text: str
    #: Whether each request spends one of its uses.
    limited: bool = False

    def __repr__(self) -> str:
        return "Token([redacted])"


class Session:
    def __init__(self, settings: Settings) -> None:
        self.settings, self.tasks = settings, Tasks()
        self.members = Members(settings, self.tasks)
        self.token = Keeper("token", self.tasks, self._log_in)
        if settings.auth is None:
            self.token.current = Grant(Token(settings.token))
        self.closed = False
        self._refusals = Refusals()
        self._discovers = settings.discovers and bool(settings.auth or settings.token)
        #: Set by the reporter of a consumer.
        self.consumer_headers: Callable[[], Headers] = tuple
        #: The process and the loop of the first call.
        self._pid: int | None = None
        self._loop: asyncio.AbstractEventLoop | None = None

    def check_process(self) -> None:
        if self._pid not in (None, os.getpid()):
            raise ForkError(FORKED)

    def check_usable(self) -> None:
        self.check_process()
        if self.closed:
            raise OptionsError("the client is closed")

    def check_loop(self) -> None:
        """Refuses a second event loop, in which the renewals and watches of the first would not run."""
        self.check_usable()
        if self._loop is None:
            _green.prepare()
            self._loop, self._pid = asyncio.get_running_loop(), os.getpid()
            if self._discovers:
                self.tasks.start(self._discover())
            if isinstance(self.settings.auth, TokenFile):
                self.tasks.start(self._follow(self.settings.auth))
        elif self._loop is not asyncio.get_running_loop():
            raise OptionsError("this client belongs to another event loop: create one for each loop")

    async def open(self) -> None:
        """Logs in. A client with one address depends on that node until it has the members, so it waits a moment."""
        self.check_loop()
        await self.token.replace(None)
        if self._discovers and len(self.members.given) == 1:
            await wait(self.members.listed, min(1, self.settings.timeout))

    async def close(self) -> None:
        self.closed = True
        self.members.close()
        await self.tasks.cancel()

    def headers(self, token: str) -> Headers:
        return (("x-vault-token", token), ("x-vault-namespace", self.settings.namespace), *self.consumer_headers())

    def needs_login(self, error: StrongroomError, held: Grant[Token]) -> bool:
        if error.subcode != "invalid_token":
            return False
        return self.settings.auth is not None or self.settings.reload_token() != held.value.text

    async def call[M: Message](self, method: str, request: Message, reply: type[M], *, token: str | None = None) -> M:
        """Calls a method such as "KvService/Get". If the client's token has ended, it logs in and calls again."""
        self.check_loop()
        try:
            return reply.FromString(await self._call(method, request, token))
        except StrongroomError as error:
            without_frames(error)
            raise

    async def _call(self, method: str, request: Message, token: str | None) -> bytes:
        deadline = time.monotonic() + (_timeout.get() or self.settings.timeout)
        if token is not None:
            return await self._fail_over(method, request, token, deadline, batchable=False)
        held = self.token.current or await self._next_token(None, deadline)
        try:
            return await self._fail_over(method, request, held.value.text, deadline)
        except StrongroomError as error:
            if not self.needs_login(error, held):
                raise
        held = await self._next_token(held, deadline)
        return await self._fail_over(method, request, held.value.text, deadline)

    async def execute(
        self, operation: logical_pb2.Operation, path: str, *, token: str | None = None, **fields: Any
    ) -> Response:
        request = logical_pb2.ExecuteRequest(operation=operation, path=path, **fields)
        if operation not in (logical_pb2.OPERATION_READ, logical_pb2.OPERATION_LIST):
            request.request_id = idempotency_key()
        reply = await self.call("LogicalService/Execute", request, logical_pb2.ExecuteResponse, token=token)
        if reply.status == 404:
            raise NotFoundError("the path has no data")._about(route_of("", request).operation, path)
        return Response._of(reply.status, reply.content_type, reply.body)

    async def _fail_over(
        self, method: str, request: Message, token: str, deadline: float, *, batchable: bool = True
    ) -> bytes:
        """Tries the nodes in turn until the deadline. All attempts of a write have one idempotency key."""
        method, data, headers = f"strongroom.v1.{method}", request.SerializeToString(), self.headers(token)
        left = max(0.001, deadline - time.monotonic())
        share, members = max(1, left / 3), self.members
        given = isinstance(request, logical_pb2.ExecuteRequest) and bool(_NODE_PATH.match(request.path))
        route = route_of(method, request)
        # No attempt lasts beyond the end, and none begins after the deadline.
        due, end = deadline, deadline + (0 if _timeout.get() else route.seconds)
        # A node does not learn that a client has left a call on a shared stream.
        batchable = batchable and not route.seconds
        members.called = True
        last: StrongroomError | None = None
        doubt: StrongroomError | None = None
        sealed: set[Member] = set()
        for tries in itertools.count(1):
            nodes = members.given if given else members.usable
            node = nodes[0]
            try:
                if node.needs_proof:
                    node = await self._proven(node, left)
                start = time.monotonic()
                left = max(0.001, deadline - start)
                quiet, limit = self._limits(left, share, has_others=len(nodes) > 1)
                limit = max(left, end - start) if route.seconds else limit
                call = node.call(method, data, headers, limit, batchable=batchable)
                if limit > quiet:
                    call = self._while_alive(node, call, quiet, limit, creates=route.creates)
                reply = await call
                node.proven = start
                return reply
            except StrongroomError as error:
                error.address = node.address
                # The longer wait for this node must not use up the time for the others.
                if route.creates and error._silent and len(nodes) > 1:
                    deadline = min(end, due + DOUBT_SECONDS)
                doubt = error if error._uncertain else doubt
                final = error._recovery not in ("now", "elsewhere", "uncertain")
                needs_operator = error._recovery == "elsewhere"
                last = error if last is None or final else _more_telling(last, error, deadline)
            if final:
                break
            members.leave(node)
            nodes = members.given if given else members.usable
            sealed = sealed | {node} if needs_operator else sealed - {node}
            # Only an operator can unseal or repair a node, so the call does not wait for that.
            if sealed.issuperset(nodes) or (doubt and _ignores_key(request)):
                break
            if tries % len(nodes) == 0 and not self.closed:
                await asyncio.sleep(min(backoff(tries // len(nodes), 0.5), deadline - time.monotonic()))
            if (left := deadline - time.monotonic()) <= 0 or self.closed:
                break
        assert last is not None
        verdict = _verdict(request, OptionsError("the client is closed") if self.closed else last, doubt)
        raise verdict._about(route.operation, route.path_of(request))

    async def _proven(self, first: Member, seconds: float) -> Member:
        try:
            return await asyncio.wait_for(self.members.pick(), seconds)
        except TimeoutError:
            raise no_response(first.address, "the deadline has passed", sent=False) from None

    def _limits(self, left: float, share: float, *, has_others: bool) -> tuple[float, float]:
        """Returns the seconds of an attempt without a sign of life, and with one for a route that is not slow."""
        # Members that it has learned must not shorten the time that a client with one address gives a slow call.
        is_alone = len(self.members.given) == 1
        quiet = min(left, (share + PROBE_SECONDS if has_others else left) if is_alone else share)
        return quiet, left if is_alone else quiet

    async def _while_alive(
        self, node: Member, call: Awaitable[bytes], quiet: float, longest: float, *, creates: bool
    ) -> bytes:
        """Waits for an attempt beyond the quiet time only while its node serves."""
        serves = self.members.serves_soon if creates else self.members.serves_now
        answer = DOUBT_SECONDS if creates else min(PROBE_SECONDS, quiet * 2 / 3)
        try:
            async with while_alive(quiet, lambda: serves(node), longest, answer=answer):
                return await call
        except TimeoutError:
            error = no_response(node.address, "it hangs", sent=not node.is_connecting)
            error._silent = True
            raise error from None

    async def _discover(self) -> None:
        if self.token.current is None:
            await self.token.changed.next.wait()
        await self.members.discover(lambda: self.token.current.value.text if self.token.current else "")

    async def _next_token(self, old: Grant[Token] | None, deadline: float) -> Grant[Token]:
        try:
            return await asyncio.wait_for(self.token.replace(old), deadline - time.monotonic())
        except TimeoutError:
            raise UnavailableError("the login did not finish in time") from None

    async def _follow(self, file: TokenFile) -> None:
        """Adopts each new token in the file. The previous one is renewed until then."""
        while True:
            await asyncio.sleep(_TOKEN_FILE_SECONDS)
            with contextlib.suppress(OSError):
                if (held := self.token.current) is not None and file() not in ("", held.value.text):
                    await self.token.attempt(held)

    async def _log_in(self) -> Grant[Token]:
        if self.settings.auth is None:
            return Grant(Token(self.settings.token))
        try:
            given = await asyncio.wait_for(asyncio.to_thread(self.settings.auth), self.settings.timeout)
        except Exception as error:
            raise OptionsError(f"the login credential cannot be read: {type(error).__name__}: {error}") from error
        if isinstance(given, str):
            lookup, text = token_pb2.LookupSelfRequest(), checked_token(given)
            with self._refusals.attempt(text, {}):
                found = await self.call("TokenService/LookupSelf", lookup, token_pb2.LookupSelfResponse, token=text)
            ttl = found.info.ttl_seconds if found.HasField("expire_time") else None
            return self._grant(Token(text, found.info.num_uses != 0), ttl, found.info.renewable)
        path, body = given
        if isinstance(method := self.settings.auth, WrappedAppRole):
            body = {**body, "secret_id": await method.unwrap(checked_token(body["secret_id"]), self._post_login)}
        with self._refusals.attempt(path, body):
            auth = (await self._post_login(path, body, "")).auth
        if not auth or not auth["client_token"]:
            raise ResponseError(f"{path} returned no token: it is not a login, or it requires a second factor")
        token = Token(auth["client_token"], bool(auth.get("num_uses")))
        return self._grant(token, auth["lease_duration"] or None, auth["renewable"])

    async def _post_login(self, path: str, body: Mapping[str, Any], token: str) -> Response:
        try:
            return await self.execute(logical_pb2.OPERATION_WRITE, path, body=encode(body), token=token)
        except (NotCommittedError, OutcomeUnknownError) as error:  # A lost response only leaves an unused token.
            failure = UnavailableError(str(error.__cause__ or error.reason))._about(error.operation, error.path)
            failure.subcode = error.subcode
            raise failure from error

    def _grant(self, token: Token, ttl: float | None, renewable: bool) -> Grant[Token]:
        async def renew() -> float:
            request = token_pb2.RenewSelfRequest()
            reply = await self.call("TokenService/RenewSelf", request, token_pb2.RenewSelfResponse, token=token.text)
            return reply.info.ttl_seconds

        return Grant(token, ttl, renew if renewable else None)


def _more_telling(before: StrongroomError, error: StrongroomError, deadline: float) -> StrongroomError:
    """An attempt that the deadline has cut short says little. A node that is down says less than an untrusted one."""
    hides_certificate = before.subcode == "untrusted" and error.code == "unavailable"
    return before if hides_certificate or time.monotonic() >= deadline else error


def _ignores_key(request: Message) -> bool:
    is_write = isinstance(request, logical_pb2.ExecuteRequest) and request.request_id
    return bool(is_write and _IGNORES_KEY.match(getattr(request, "path", "")))


def _verdict(request: Message, last: StrongroomError, doubt: StrongroomError | None) -> StrongroomError:
    """Returns the error of a call from its last attempt, and from one that may have taken effect."""
    error: StrongroomError
    if not getattr(request, "request_id", ""):
        if last.code not in ("leadership_lost", "closing") and last._recovery != "uncertain":
            return last
        error = UnavailableError(str(last))
    elif doubt is not None and last.code not in _SETTLING:
        error, last = OutcomeUnknownError(f"the write may have taken effect; read before you repeat it: {doubt}"), doubt
    elif last._recovery == "now":
        error = NotCommittedError(str(last))
        error.subcode = last.subcode
    else:
        return last
    error.address, error.request_id, error.__cause__ = last.address, last.request_id, last
    return error
