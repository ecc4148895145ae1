package io.quorate.client.internal;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import org.jspecify.annotations.Nullable;

/**
 * The base class of options and other values that applications create. Most of them wrap the
 * protocol message that they are sent as, so a new option needs only a {@code with} method.
 */
public abstract class WrappedValue {
  /** An immutable value. It is an Object because no public signature may contain protobuf types. */
  protected final Object content;

  protected WrappedValue(Object content) {
    this.content = content;
  }

  /**
   * Wraps a message from a server, whose limits may exceed those that this client checks. Only the
   * types that occur in results implement this method.
   */
  protected WrappedValue wrap(Object message) {
    throw new UnsupportedOperationException();
  }

  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof WrappedValue that
        && getClass().isInstance(that)
        && content.equals(that.content);
  }

  @Override
  public final int hashCode() {
    return content.hashCode();
  }

  @Override
  public String toString() {
    var printer = TextFormat.printer().emittingSingleLine(true).escapingNonAscii(false);
    return content instanceof Message message
        ? getClass().getSimpleName() + "[" + printer.printToString(message).strip() + "]"
        : content.toString();
  }
}
