package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** What a view of the client asks of its reads and writes. */
record CallOptions(
    Duration timeout,
    Consistency consistency,
    ReadPreference preference,
    WriteConcern concern,
    @Nullable ConsistencyToken token) {

  static CallOptions of(ClientSettings settings) {
    return new CallOptions(
        settings.timeout(),
        settings.consistency(),
        settings.preference(),
        settings.concern(),
        null);
  }

  CallOptions with(Consistency wanted) {
    return new CallOptions(timeout, wanted, preference, concern, token);
  }

  /** Reads see at least {@code seen}: besides what SESSION demands, instead of anything else. */
  CallOptions seeing(ConsistencyToken seen) {
    var wanted = consistency.equals(Consistency.SESSION) ? consistency : Consistency.atLeast(seen);
    return new CallOptions(timeout, wanted, preference, concern, seen);
  }

  CallOptions with(ReadPreference wanted) {
    return new CallOptions(timeout, consistency, wanted, concern, token);
  }

  CallOptions with(WriteConcern wanted) {
    return new CallOptions(timeout, consistency, preference, wanted, token);
  }

  CallOptions with(Duration bound) {
    if (bound.isNegative() || bound.isZero()) {
      throw new IllegalArgumentException("a timeout is more than nothing; found " + bound);
    }
    return new CallOptions(bound, consistency, preference, concern, token);
  }
}
