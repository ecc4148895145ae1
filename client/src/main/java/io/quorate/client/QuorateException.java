package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Indicates that a call to the cluster failed. The subclass and {@link #code} give the cause,
 * {@link #outcome} says whether the operation took effect, and the message says what to do next.
 *
 * <pre>{@code
 * try {
 *   client.kv().put("order:17", "paid");
 * } catch (QuorateException e) {
 *   if (e.outcome() == Outcome.UNKNOWN && e.operationId().isPresent()) {
 *     boolean applied = client.resolve(e.operationId().get()).applied();
 *   }
 * }
 * }</pre>
 */
public abstract sealed class QuorateException extends RuntimeException
    permits AbortedException,
        CancelledException,
        EmbedderFailedException,
        FutureRevisionException,
        RolledBackException,
        CursorExpiredException,
        ConcernNotMetException,
        DataCorruptException,
        DiskFullException,
        EpochChangedException,
        InternalException,
        InvalidArgumentException,
        NotFoundException,
        NotLeaderException,
        OutcomeUnknownException,
        OverloadedException,
        PageExpiredException,
        PreconditionFailedException,
        QuorateTimeoutException,
        UnsafeOperationException,
        SessionExpiredException,
        StalenessNotMetException,
        TooLargeException,
        UnavailableException,
        WriteLostException,
        UnauthenticatedException,
        PermissionDeniedException,
        WrongClusterException {
  private static final long serialVersionUID = 1;

  private final transient ErrorDetails details;

  QuorateException(ErrorDetails details) {
    super(details.message(), details.cause());
    this.details = details;
  }

  /** {@return the error code that identifies the cause} */
  public ErrorCode code() {
    return details.code();
  }

  /**
   * {@return whether the operation took effect} The outcome of a read is always {@link
   * Outcome#NOT_APPLIED}.
   */
  public Outcome outcome() {
    return details.outcome();
  }

  /**
   * {@return whether the same call may succeed later} If the outcome is {@link Outcome#UNKNOWN},
   * retrying a write may apply it twice, so call {@link QuorateClient#resolve} first.
   */
  public boolean retryable() {
    return details.retryable();
  }

  /** {@return the delay that the server requested before a retry, if any} */
  public Optional<Duration> retryAfter() {
    return details.retryAfter();
  }

  /** {@return the name or address of the last node that responded, if any} */
  public Optional<String> node() {
    return details.node();
  }

  /**
   * {@return a description of each attempt, in order} An example is {@code n1 127.0.0.1:7400:
   * UNAVAILABLE no leader}. If there were many attempts, the oldest are omitted.
   */
  public List<String> attempts() {
    return details.attempts();
  }

  /**
   * {@return the ID to pass to {@link QuorateClient#resolve}, if the call was a write that had been
   * assigned one}
   */
  public Optional<OperationId> operationId() {
    return details.operationId();
  }

  /** {@return all details of the failure as one value} */
  public ErrorDetails details() {
    return details;
  }
}
