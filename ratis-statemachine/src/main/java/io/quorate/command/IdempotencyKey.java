package io.quorate.command;

import io.quorate.proto.v1.RecordedRequest;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a write across retries, for clients that have no session.
 *
 * @param key a key that the client chooses, 1 to {@value #MAX_CHARS} printable ASCII characters
 * @param requestHash a hash of the original request, at most {@value #MAX_HASH_BYTES} bytes
 */
public record IdempotencyKey(String key, Bytes requestHash) {
  public static final int MAX_CHARS = 255;
  public static final int MAX_HASH_BYTES = 32;

  public IdempotencyKey {
    if (key.isEmpty()
        || key.length() > MAX_CHARS
        || key.chars().anyMatch(c -> c < ' ' || c > '~')) {
      throw new InvalidCommandException(
          "an idempotency key must consist of 1 to " + MAX_CHARS + " printable ASCII characters");
    }
    if (requestHash.size() > MAX_HASH_BYTES) {
      throw new InvalidCommandException(
          "the request hash of an idempotency key has %s bytes, but at most %s are allowed"
              .formatted(requestHash.size(), MAX_HASH_BYTES));
    }
  }

  /** Validates and returns the key of a request, or returns null if it has none. */
  public static @Nullable IdempotencyKey of(RecordedRequest request) {
    String key = request.getId().getIdempotencyKey();
    return key.isEmpty() ? null : new IdempotencyKey(key, Bytes.copyOf(request.getRequestHash()));
  }

  /** Validates and converts the protobuf form of a key. */
  public static IdempotencyKey decode(io.quorate.proto.v1.IdempotencyKey wire) {
    return new IdempotencyKey(wire.getKey(), Bytes.copyOf(wire.getRequestHash()));
  }
}
