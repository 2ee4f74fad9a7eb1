"""The request to the HTTP API that a call stands for."""

import re
from typing import NamedTuple

from google.protobuf.message import Message

from ._declared import METHODS, SLOW_ROUTES
from .v1 import logical_pb2

_SLOW_ROUTES = [(is_write, seconds, creates, re.compile(ending)) for is_write, seconds, creates, ending in SLOW_ROUTES]


class Route(NamedTuple):
    operation: str
    #: A name in braces is a field of the call's request.
    path: str
    #: The time that the server may spend at another system.
    seconds: float = 0
    #: Whether a second request would create a second credential there.
    creates: bool = False

    def path_of(self, request: Message) -> str:
        """Returns the path with the fields of a request. An empty field takes its slash along."""

        def filled(found: re.Match[str]) -> str:
            value: str = getattr(request, found[2])
            return value and found[1] + value

        return re.sub(r"(/?)\{(\w+)\}", filled, self.path)


_METHODS = {method: Route(*fields) for method, fields in METHODS.items()}


def route_of(method: str, request: Message) -> Route:
    """Knows a slow route by the end of its path, because a mount can have any path."""
    if not isinstance(request, logical_pb2.ExecuteRequest):
        return _METHODS.get(method) or Route("call", method)
    operation = logical_pb2.Operation.Name(request.operation).removeprefix("OPERATION_").lower()
    writes, path = operation not in ("read", "list"), f"/{request.path}"
    for is_write, seconds, creates, ending in _SLOW_ROUTES:
        if is_write == writes and ending.search(path):
            return Route(operation, "{path}", seconds, creates)
    return Route(operation, "{path}")
