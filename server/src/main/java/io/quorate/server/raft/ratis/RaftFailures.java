package io.quorate.server.raft.ratis;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.ratis.Submission;
import io.quorate.server.api.RequestException;
import io.quorate.text.Terms;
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

/** What Ratis' exceptions mean to a caller. */
final class RaftFailures {
  /** How Ratis names the local member and its components, such as {@code ID@group-6C28-RaftLog}. */
  private static final Pattern MEMBER_ID = Pattern.compile("[\\w-]+@group-[\\w-]+");

  private static final Pattern LOG_POSITION = Pattern.compile("\\(t:(\\d{1,18}), i:(-?\\d+)\\)");

  private final Supplier<String> leaderAddress;

  /**
   * @param leaderAddress the leader's gRPC address as known now; empty = unknown
   */
  RaftFailures(Supplier<String> leaderAddress) {
    this.leaderAddress = leaderAddress;
  }

  RequestException notLeader() {
    return RequestException.notLeader(leaderAddress.get(), "this node does not lead");
  }

  /**
   * Of a write. Sure of NOT_APPLIED only when Ratis never gave the entry an index; whatever the
   * exception is called.
   */
  RequestException of(Throwable failure, Submission submission) {
    Throwable cause = unwrap(failure);
    if (submission.mayBeInLog()) {
      return RequestException.leadershipLost(
          "submitted, and its fate is not known here: " + describe(cause));
    }
    return switch (cause) {
      case NotLeaderException e -> notLeader();
      case ResourceUnavailableException e ->
          RequestException.overloaded(20, "the log's queue is full");
      default -> RequestException.unavailable("not accepted: " + describe(cause));
    };
  }

  /** Of a change of membership or leadership. */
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
              "the other node did not take leadership over; try again, or name another node");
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
        .replaceAll(at -> Terms.format(Long.parseLong(at.group(1))) + ", index " + at.group(2));
  }
}
