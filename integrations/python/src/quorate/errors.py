"""The exceptions of the client. All of them extend `QuorateError`."""

from collections.abc import Sequence
from enum import StrEnum
from typing import Any, ClassVar


class Outcome(StrEnum):
    """Whether a failed write took effect."""

    NOT_APPLIED = "NOT_APPLIED"
    """The write was not applied and never will be."""
    APPLIED = "APPLIED"
    """The write was applied, but did not meet its write concern, or its result was dropped."""
    UNKNOWN = "UNKNOWN"
    """The write may have been applied, or may still be."""


class QuorateError(Exception):
    """A failed call.

    Attributes:
        message: What failed, and what to do about it.
        code: The name of the error code, such as "NOT_FOUND".
        outcome: Whether a write took effect, considering all of its attempts.
        node: The name of the node that reported the error, if any.
        idempotency_key: The key with which a write was sent. Pass it to `with_options` to repeat
            a write whose outcome is unknown.
    """

    code: str = "INTERNAL"
    _by_code: ClassVar[dict[str, type["QuorateError"]]] = {}

    def __init__(self, message: str, outcome: Outcome = Outcome.NOT_APPLIED) -> None:
        super().__init__(message)
        self.message = message
        self.outcome = outcome
        self.node: str | None = None
        self.idempotency_key: str | None = None

    def __init_subclass__(cls) -> None:
        QuorateError._by_code.setdefault(cls.code, cls)

    def __str__(self) -> str:
        if self.outcome is Outcome.UNKNOWN:
            return f"{self.message}; the write may have been applied"
        return self.message

    @staticmethod
    def find(exception: BaseException) -> "QuorateError | None":
        """Returns the first `QuorateError` among an exception and its causes, if there is one.

        If a cancellation, `asyncio.timeout` or `KeyboardInterrupt` ends a write, this error has the
        write's outcome and idempotency key. None does not mean that nothing was written, because
        an interruption can also come just after a call.
        """
        cause: BaseException | None = exception
        while cause is not None and not isinstance(cause, QuorateError):
            cause = cause.__cause__
        return cause

    @staticmethod
    def _from_json(body: dict[str, Any]) -> "QuorateError":
        code = str(body["code"])
        outcome = Outcome.__members__.get(body.get("outcome", ""), Outcome.UNKNOWN)
        error = QuorateError._by_code.get(code, QuorateError)(body["error"], outcome)
        error.code = code
        error.node = body.get("node")
        if isinstance(error, PreconditionFailedError) and "current_revision" in body:
            error.current_revision = int(body["current_revision"])
            error.observed_revision = int(body["observed_revision"])
        return error


class InvalidArgumentError(QuorateError):
    """The request is malformed or violates a rule."""

    code = "INVALID_ARGUMENT"


class TooLargeError(QuorateError):
    """The request exceeds a size limit."""

    code = "TOO_LARGE"


class ResultTooLargeError(TooLargeError):
    """The result does not fit in a response. Request fewer keys or documents."""

    code = "RESULT_TOO_LARGE"


class NotFoundError(QuorateError):
    """A lease, collection or document that the request needs does not exist."""

    code = "NOT_FOUND"


class AlreadyExistsError(QuorateError):
    """The request would create something that exists."""

    code = "ALREADY_EXISTS"


class PreconditionFailedError(QuorateError):
    """A condition of the write does not hold.

    Attributes:
        current_revision: The revision of the key or document, 0 if it does not exist, or None if
            the server did not report it.
        observed_revision: The cluster's revision when the condition was evaluated, or None.
    """

    code = "PRECONDITION_FAILED"
    current_revision: int | None = None
    observed_revision: int | None = None


class RefusedError(QuorateError):
    """The cluster refused an action that is unsafe in its current state."""

    code = "REFUSED"


class UnauthenticatedError(QuorateError):
    """The credentials are missing, invalid or expired, or a node's certificate is not trusted."""

    code = "UNAUTHENTICATED"


class PermissionDeniedError(QuorateError):
    """The user lacks a permission that the request needs."""

    code = "PERMISSION_DENIED"


class UnavailableError(QuorateError):
    """No endpoint could serve the request in time."""

    code = "UNAVAILABLE"


class NotLeaderError(UnavailableError):
    """Only replicas were reached, and the client could not use the primary that they named."""

    code = "NOT_LEADER"


class LeadershipLostError(UnavailableError):
    """The leader changed while the write was in progress."""

    code = "LEADERSHIP_LOST"


class RequestTimeoutError(UnavailableError):
    """The request got no response in time."""

    code = "TIMEOUT"


class OverloadedError(UnavailableError):
    """A queue, memory or rate limit was reached."""

    code = "OVERLOADED"


class StalenessNotMetError(UnavailableError):
    """No endpoint had data that was fresh enough for the read."""

    code = "STALENESS_NOT_MET"


class ConcernNotMetError(QuorateError):
    """The write was applied, but too few nodes confirmed it in time."""

    code = "CONCERN_NOT_MET"


class DiskFullError(QuorateError):
    """The cluster has no disk space for new data."""

    code = "DISK_FULL"


class PageExpiredError(QuorateError):
    """The snapshot of a scan is no longer available. Start the scan again."""

    code = "PAGE_EXPIRED"


class CursorExpiredError(QuorateError):
    """A read or watch needs changes that are not retained. Restart a watch with a snapshot."""

    code = "CURSOR_EXPIRED"


class FutureRevisionError(QuorateError):
    """A read or watch names a revision that the cluster has not reached."""

    code = "FUTURE_REVISION"


class RolledBackError(QuorateError):
    """A restore or a forced promotion has discarded state that the caller has seen."""

    code = "ROLLED_BACK"


class WriteLostError(RolledBackError):
    """The write that a consistency token refers to was rolled back."""

    code = "WRITE_LOST"


class WrongClusterError(QuorateError):
    """A cursor or consistency token belongs to another cluster."""

    code = "WRONG_CLUSTER"


class IdempotencyKeyReusedError(QuorateError):
    """The idempotency key was already used for a different request."""

    code = "IDEMPOTENCY_KEY_REUSED"


class EmbedderFailedError(QuorateError):
    """The collection's embedder is unreachable or returned an invalid response."""

    code = "EMBEDDER_FAILED"


class CallCanceledError(QuorateError):
    """The call was canceled or interrupted, or the client is closed."""

    code = "CANCELLED"


class LockLostError(QuorateError):
    """A lock or a leadership was lost. Only the client raises this error."""

    code = "LOCK_LOST"


class BulkWriteError(QuorateError):
    """A bulk write stopped early. Only the client raises this error.

    `__cause__` is the error of the request, the input or the progress callback. `outcome` is
    `NOT_APPLIED` if nothing was applied, and otherwise `UNKNOWN`. The call is safe to repeat.

    Attributes:
        completed: How many items, counted from the first, were applied and acknowledged. To
            resume, skip that many.
        outcomes: The document IDs and outcomes of the items that follow those, in the order of the
            input. Items beyond this list were not sent.
    """

    code = "BULK_WRITE_FAILED"
    completed: int = 0
    outcomes: Sequence[tuple[str, Outcome]] = ()

    def __str__(self) -> str:
        return self.message

    @staticmethod
    def _of(
        cause: BaseException, completed: int, outcomes: Sequence[tuple[str, Outcome]]
    ) -> "BulkWriteError":
        possible = sum(outcome is not Outcome.NOT_APPLIED for _, outcome in outcomes)
        message = f"the bulk write stopped after the first {completed} items"
        if possible:
            message += f", and up to {possible} later ones were applied"
        reason = cause.message if isinstance(cause, QuorateError) else repr(cause)
        outcome = Outcome.UNKNOWN if completed or possible else Outcome.NOT_APPLIED
        error = BulkWriteError(f"{message}: {reason}", outcome)
        error.completed, error.outcomes = completed, outcomes
        return error
