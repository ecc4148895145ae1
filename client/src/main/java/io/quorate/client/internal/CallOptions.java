package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The timeout, consistency level, read preference and write concern that apply to a call.
 * Immutable.
 *
 * @param background whether writes are exempt from the {@link LostWriteCheck}
 */
record CallOptions(
    Duration timeout,
    Consistency consistency,
    ReadPreference preference,
    WriteConcern concern,
    @Nullable ConsistencyToken token,
    boolean background) {

  static CallOptions of(ClientSettings settings) {
    return new CallOptions(
        settings.timeout(),
        settings.consistency(),
        settings.readPreference(),
        settings.writeConcern(),
        null,
        false);
  }

  CallOptions with(Consistency requested) {
    return new CallOptions(timeout, requested, preference, concern, token, background);
  }

  /**
   * Returns a copy whose reads see at least the log position in the given consistency token. With
   * SESSION consistency, reads must satisfy both this token and the session's own token. Any other
   * consistency level is replaced by AT_LEAST.
   */
  CallOptions withToken(ConsistencyToken minToken) {
    var requested =
        consistency.equals(Consistency.SESSION) ? consistency : Consistency.atLeast(minToken);
    return new CallOptions(timeout, requested, preference, concern, minToken, background);
  }

  CallOptions with(ReadPreference requested) {
    return new CallOptions(timeout, consistency, requested, concern, token, background);
  }

  CallOptions with(WriteConcern requested) {
    return new CallOptions(timeout, consistency, preference, requested, token, background);
  }

  CallOptions with(Duration newTimeout) {
    return new CallOptions(
        Ranges.timeout("timeout", newTimeout), consistency, preference, concern, token, background);
  }

  CallOptions inBackground() {
    return new CallOptions(timeout, consistency, preference, concern, token, true);
  }
}
