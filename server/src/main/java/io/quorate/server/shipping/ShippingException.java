package io.quorate.server.shipping;

import io.quorate.proto.internal.v1.TailEnd;

/** Thrown when the log cannot be shipped from, or applied at, a position. */
public final class ShippingException extends Exception {
  private static final long serialVersionUID = 1;

  private final TailEnd end;

  public ShippingException(TailEnd end) {
    super(end.getMessage());
    this.end = end;
  }

  public ShippingException(TailEnd.Reason reason, String message) {
    this(TailEnd.newBuilder().setReason(reason).setMessage(message).build());
  }

  public TailEnd.Reason reason() {
    return end.getReason();
  }

  /** Returns the message that ends a stream for this reason. */
  public TailEnd end() {
    return end;
  }
}
