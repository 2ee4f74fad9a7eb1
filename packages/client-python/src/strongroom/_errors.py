"""The errors of the library. Their classes group the stable codes by the reaction that they need."""

import re
from typing import Self

from ._declared import RECOVERIES

FORKED = "this client belongs to the parent process: create a new one after the fork"


class StrongroomError(Exception):
    """A failed call. An error without a more specific class is a refusal whose reason is in `code`."""

    code = "refused"
    #: Tells apart errors with one code, such as "invalid_token".
    subcode = ""
    #: What the failed request does: "read", "list", "watch", "write", "patch" or "delete".
    operation = ""
    #: Its path as in a policy, such as "secret/data/app". That of a login if the call needed one, which has failed.
    path = ""
    #: The node of the last attempt.
    address = ""
    #: The request's ID in the audit trail, if a node responded.
    request_id = ""
    #: Whether the node may have executed the request.
    _uncertain = False
    #: Whether the node has found fault with the request or its credential.
    _rejected = False
    #: Whether the client has left a node that gave no sign of life.
    _silent = False

    def __str__(self) -> str:
        return _one_line(f"{self.operation} {self.path}: {self.reason}") if self.operation else self.reason

    @property
    def reason(self) -> str:
        """The message without the operation and the path."""
        return super().__str__()

    def _about(self, operation: str, path: str) -> Self:
        self.operation, self.path = operation, path
        return self

    @property
    def retryable(self) -> bool:
        """Whether the same call may succeed later, and is safe to repeat."""
        return self._recovery in ("now", "elsewhere", "later")

    @property
    def _recovery(self) -> str:
        """What can help, as the server declares it for the code. It is empty if nothing does."""
        return RECOVERIES.get(self.code, "")


class NotFoundError(StrongroomError):
    """The secret does not exist, or is deleted."""

    code = "not_found"


class PermissionDeniedError(StrongroomError):
    """The token is missing or invalid, or its policies refuse the call."""

    code = "permission_denied"


class CheckAndSetError(StrongroomError):
    """The write's `cas` is not the current version, or the secret requires one."""

    code = "check_and_set_mismatch"


class UnavailableError(StrongroomError):
    """No node served the read or the login in time."""

    code = "unavailable"


class SealedError(StrongroomError):
    """All nodes are sealed."""

    code = "sealed"


class NotCommittedError(StrongroomError):
    """The write has not taken effect, and never will."""

    code = "not_committed"


class OutcomeUnknownError(StrongroomError):
    """The write may have taken effect, or may still do so."""

    code = "outcome_unknown"


class ResponseError(StrongroomError):
    """The response lacks what the method needs."""

    code = "unexpected_response"


class SettingsError(StrongroomError):
    """A folder has no secrets, or its keys cannot become settings. The message never has a value."""

    code = "folder_settings"


class OptionsError(StrongroomError, ValueError):
    """An option or an argument is invalid, or the client is closed."""

    code = "client_options"


class ForkError(OptionsError):
    """The client was created before this process was forked."""


_CLASSES: dict[str, type[StrongroomError]] = {
    **{cls.code: cls for cls in StrongroomError.__subclasses__()},
    "missing_token": PermissionDeniedError,
    "check_and_set_required": CheckAndSetError,
}


def refusal(code: str, message: str, subcode: str = "", request_id: str = "") -> StrongroomError:
    """Returns the error that a node has sent."""
    error = _CLASSES.get(code, StrongroomError)(_one_line(message))
    error.code, error.subcode, error.request_id = code, subcode, request_id
    error._uncertain = error._recovery == "uncertain"
    return error


def missing(mount: str, path: str) -> NotFoundError:
    return NotFoundError("the secret does not exist, or is deleted")._about("read", f"{mount}/data/{path}")


def _one_line(text: str) -> str:
    """Joins the lines of a text, which may be a server's list under a heading such as "1 error occurred:"."""
    return " ".join(re.sub(r"^\d+ errors? occurred:\s*\* ", "", text).replace("\n\t* ", "; ").split())


def no_response(address: str, reason: str, *, sent: bool, untrusted: bool = False) -> UnavailableError:
    error = UnavailableError(f"{address} did not respond: {reason}")
    error._uncertain, error.subcode = sent, "untrusted" if untrusted else ""
    return error


def without_frames(error: StrongroomError) -> StrongroomError:
    """Drops the frames so far, because error trackers print their variables, which hold tokens and credentials."""
    link: BaseException | None = error
    while link is not None:
        link.__traceback__ = None
        link = link.__cause__
    return error
