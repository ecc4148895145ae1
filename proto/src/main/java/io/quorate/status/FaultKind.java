package io.quorate.status;

import io.quorate.proto.v1.HealthFault;
import java.time.Duration;
import java.util.Locale;

/** The kinds of work that a node can fail to do. {@code HealthFault.kind} describes each value. */
public enum FaultKind {
  STUCK,
  BLOCKED,
  DISK,
  APPEND,
  COMMIT,
  WRITE_QUORUM,
  APPLY,
  PEER_LINK,
  RAFT_LINK,
  READ,
  /** A kind that only a newer release knows. */
  UNKNOWN;

  private final String label = name().toLowerCase(Locale.ROOT);

  public static FaultKind of(HealthFault fault) {
    for (FaultKind value : values()) {
      if (value.label.equals(fault.getKind())) {
        return value;
      }
    }
    return UNKNOWN;
  }

  /** Returns the text that represents this value in status messages and metrics. */
  public String label() {
    return label;
  }

  /** Returns a fault of this kind that has lasted for the given time. */
  public HealthFault fault(String reason, Duration duration) {
    return HealthFault.newBuilder()
        .setKind(label)
        .setReason(reason)
        .setDurationMs(duration.toMillis())
        .build();
  }

  /** Returns whether the fault is in a connection, and so may be due to the node at either end. */
  public boolean isLink() {
    return this == PEER_LINK || this == RAFT_LINK;
  }

  /**
   * Returns whether writes cannot be expected to complete in time while the leader has the fault.
   */
  public boolean stopsWrites() {
    return isStall() || this == DISK || this == WRITE_QUORUM;
  }

  /** Returns whether the node that reports the fault makes no progress with log entries. */
  public boolean isStall() {
    return this == STUCK || this == BLOCKED || this == APPEND || this == COMMIT || this == APPLY;
  }
}
