package io.quorate.tls;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that a certificate, key or token file is unreadable or invalid. The message names the
 * file and the failed check, and never contains a secret.
 */
public final class TlsConfigException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** Creates an exception without a cause. */
  public TlsConfigException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which must not contain a secret. */
  public TlsConfigException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
