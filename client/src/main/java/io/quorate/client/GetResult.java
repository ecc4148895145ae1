package io.quorate.client;

import java.util.Optional;

/**
 * Reports the result of reading a key. Immutable.
 *
 * @param kv the key's record; empty if the key does not exist
 * @param header the response header, which identifies the node that served the read and how fresh
 *     its data was
 */
public record GetResult(Optional<KeyValue> kv, ResponseHeader header) {

  /** {@return whether the key exists} */
  public boolean found() {
    return kv.isPresent();
  }

  /** {@return the value, or an empty optional if the key does not exist} */
  public Optional<Bytes> value() {
    return kv.map(KeyValue::value);
  }

  /** {@return the value decoded as UTF-8, or an empty optional if the key does not exist} */
  public Optional<String> valueString() {
    return kv.map(KeyValue::valueString);
  }
}
