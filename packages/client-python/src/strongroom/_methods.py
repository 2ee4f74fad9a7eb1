"""The login methods that need more of a session than one request."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ._errors import ResponseError
from ._refusals import Refusals
from ._types import Response

#: Writes a body to a path, with a token.
Post = Callable[[str, Mapping[str, Any], str], Awaitable[Response]]


@dataclass(frozen=True, repr=False)
class TokenFile:
    """A token whose source is cheap enough to poll."""

    read: Callable[[], str]

    def __call__(self) -> str:
        return self.read()


class WrappedAppRole:
    """A login whose `secret_id` is a wrapping token. That works once, so later logins and forks reuse its content."""

    def __init__(self, request: Callable[[], tuple[str, Mapping[str, Any]]], creation_path: str) -> None:
        self._request, self._creation_path, self._refusals = request, creation_path, Refusals()
        self._token = self._secret_id = ""

    def __call__(self) -> tuple[str, Mapping[str, Any]]:
        return self._request()

    async def unwrap(self, token: str, post: Post) -> str:
        if token != self._token:
            with self._refusals.attempt(token, {}):
                found = await post("sys/wrapping/lookup", {"token": token}, "")
                if found.data.get("creation_path") != (path := self._creation_path):
                    raise ResponseError(f"the wrapping token was not created at {path}, so it is not used")
                opened = await post("sys/wrapping/unwrap", {}, token)
            self._token, self._secret_id = token, opened.data.get("secret_id", "")
        return self._secret_id
