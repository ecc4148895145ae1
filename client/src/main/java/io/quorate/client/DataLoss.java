package io.quorate.client;

/** Specifies whether a promotion, a recovery or a mode change may lose acknowledged writes. */
public enum DataLoss {
  /** Fails with {@link UnsafeOperationException}, and changes nothing, if writes could be lost. */
  REJECT,
  /** Proceeds even if writes will or may be lost, like the CLI's {@code --accept-loss}. */
  ACCEPT
}
