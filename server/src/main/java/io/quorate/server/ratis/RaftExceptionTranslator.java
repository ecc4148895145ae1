package io.quorate.server.ratis;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.ratis.EntrySubmission;
import io.quorate.server.api.RequestException;
import io.quorate.text.TermFormat;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;

/** Translates Ratis' exceptions into the errors that are returned to clients. */
final class RaftExceptionTranslator {
  /**
   * Matches the names that Ratis gives the local member and its components, such as {@code
   * ID@group-6C28-RaftLog}.
   */
  private static final Pattern MEMBER_ID = Pattern.compile("[\\w-]+@group-[\\w-]+");

  private static final Pattern LOG_POSITION = Pattern.compile("\\(t:(\\d{1,18}), i:(-?\\d+)\\)");

  private final Supplier<String> leaderAddress;

  /**
   * Creates the translator.
   *
   * @param leaderAddress a supplier of the current leader's gRPC address, or of an empty string if
   *     it is unknown
   */
  RaftExceptionTranslator(Supplier<String> leaderAddress) {
    this.leaderAddress = leaderAddress;
  }

  RequestException notLeader() {
    return RequestException.notLeader(leaderAddress.get(), "this node is not the leader");
  }

  /**
   * Translates the failure of a write. The outcome is NOT_APPLIED only if Ratis never assigned the
   * entry an index, regardless of the exception type.
   */
  RequestException of(Throwable failure, EntrySubmission submission) {
    Throwable cause = unwrap(failure);
    if (submission.mayBeInLog()) {
      return RequestException.leadershipLost(
          "the write was submitted, but its outcome is unknown: " + describe(cause));
    }
    return switch (cause) {
      case NotLeaderException e -> notLeader();
      case ResourceUnavailableException e ->
          RequestException.overloaded(20, "the Raft log queue is full");
      default -> RequestException.unavailable("not accepted: " + describe(cause));
    };
  }

  /**
   * Translates the failure of a membership change. Ratis also throws {@code NotLeaderException} for
   * a change that is already in the log, which the next leader may commit.
   */
  RequestException ofMembershipChange(Throwable failure) {
    return unwrap(failure) instanceof NotLeaderException
        ? RequestException.leadershipLost(
            "this node lost its leadership during the membership change")
        : ofAdmin(failure);
  }

  /** Translates the failure of an administrative request, such as a leadership transfer. */
  RequestException ofAdmin(Throwable failure) {
    Throwable cause = unwrap(failure);
    String message = describe(cause);
    return switch (cause) {
      case RequestException known -> known;
      case NotLeaderException e -> notLeader();
      case LeaderNotReadyException e -> RequestException.unavailable(message);
      case ReconfigurationInProgressException e ->
          RequestException.unavailable("another membership change is in progress");
      case ReconfigurationTimeoutException e ->
          RequestException.timeout(Outcome.UNKNOWN, "the new peers did not catch up in time");
      case TransferLeadershipException e ->
          RequestException.timeout(
              Outcome.UNKNOWN,
              "the target node did not become the leader; retry, or choose another node");
      case SetConfigurationException e -> RequestException.refused(message);
      default -> RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, message);
    };
  }

  private static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  private static String describe(Throwable cause) {
    return switch (cause) {
      case NotLeaderException e -> "this node lost its leadership";
      case LeaderNotReadyException e -> "the leader is not ready yet";
      case LeaderSteppingDownException e -> "the leader is stepping down";
      case TransferLeadershipException e -> "leadership is being transferred";
      default -> firstLine(cause);
    };
  }

  /** Returns the first line of the message, without Ratis' member IDs and raw terms. */
  static String firstLine(Throwable cause) {
    String text =
        String.valueOf(
            cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage());
    int end = text.indexOf('\n');
    String line =
        MEMBER_ID.matcher(end < 0 ? text : text.substring(0, end)).replaceAll("this node");
    return LOG_POSITION
        .matcher(line)
        .replaceAll(
            at -> TermFormat.format(Long.parseLong(at.group(1))) + ", index " + at.group(2));
  }
}
