package io.quorate.client;

import java.util.Optional;

/**
 * A put that took effect, or is {@linkplain #tentative tentative}.
 *
 * @param version of the key now; 0 when the put is tentative and it is not known yet
 * @param createIndex log index at which the key was created; 0 as above
 * @param previous what the put replaced, when it was asked for and there was one
 */
public record PutResult(
    long version, long createIndex, Optional<KeyValue> previous, WriteInfo write) {

  /**
   * Whether only the elected leader is known to have the put (mode {@code async} with automatic
   * fail-over). If a fail-over loses it, a later call throws {@link WriteLostException}.
   */
  public boolean tentative() {
    return version == 0;
  }
}
