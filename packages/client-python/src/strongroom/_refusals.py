"""Keeps a client from repeating a refused credential, which could lock out the other clients of its role or user."""

import contextlib
import hashlib
import random
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ._errors import StrongroomError, without_frames
from ._types import encode

# The shortest pauses in seconds. Each lasts up to twice as long. Servers forget failed logins after 15 minutes.
_COUNTED = 16 * 60
_ENDED = 86_400
_COUNTED_MAX = 16 * 86_400
_UNCOUNTED_MAX = 150
#: For a login without a secret ID or a password. A mended role or certificate does not change its request.
_OTHER_MAX = 15


class Refusals:
    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self._accepted = self._refused = b""
        self._failure: StrongroomError | None = None
        #: Whether the server may have counted the failure towards a lockout.
        self._counted = False
        self._pause = self._until = 0.0

    @contextlib.contextmanager
    def attempt(self, path: str, body: Mapping[str, Any]) -> Iterator[None]:
        """Raises the last refusal of the same request until its pause has passed. Otherwise the block sends it."""
        digest = hashlib.sha256(path.encode() + b"\n" + encode(body)).digest()
        if self._failure is not None and digest == self._refused and self._now() < self._until:
            raise without_frames(self._failure)
        try:
            yield
        except StrongroomError as error:
            if error._rejected and not error.retryable:
                self._remember(digest, body, error)
            raise
        self._accepted, self._refused, self._failure = digest, b"", None

    def _remember(self, digest: bytes, body: Mapping[str, Any], error: StrongroomError) -> None:
        if digest != self._refused:
            self._counted, self._pause = False, 0
        has_secret = bool(body.get("secret_id") or body.get("password"))
        may_count = has_secret and error.subcode != "not_counted"
        if may_count and self._counted:
            self._pause = min(4 * self._pause, _COUNTED_MAX)
        elif not may_count or error.code != "invalid_request":
            # A lockout or a missing namespace says nothing about the credential.
            longest = _UNCOUNTED_MAX if has_secret else _OTHER_MAX
            self._counted, self._pause = False, min(max(2 * self._pause, 1), longest)
        else:
            has_ended = body.get("secret_id") and digest == self._accepted
            self._counted, self._pause = True, _ENDED if has_ended else _COUNTED
        self._refused, self._failure = digest, error
        self._until = self._now() + self._pause * random.uniform(1, 2)
