package io.quorate.client;

import java.util.Optional;

/** Reports the result of reading a key. Immutable. */
public interface GetResult {
  /** Returns the key's record; empty if the key does not exist. */
  Optional<KeyValue> kv();

  /** Returns the header, which identifies the serving node and the freshness of its data. */
  ResponseHeader header();

  /** {@return whether the key exists} */
  default boolean found() {
    return kv().isPresent();
  }

  /** {@return the value, or an empty optional if the key does not exist} */
  default Optional<Bytes> value() {
    return kv().map(KeyValue::value);
  }

  /** {@return the value decoded as UTF-8, or an empty optional if the key does not exist} */
  default Optional<String> valueString() {
    return kv().map(KeyValue::valueString);
  }
}
