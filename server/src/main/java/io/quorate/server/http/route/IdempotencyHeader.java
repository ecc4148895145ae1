package io.quorate.server.http.route;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.proto.v1.IdempotencyKey;
import java.util.List;
import java.util.Objects;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code Idempotency-Key} header. The key is bound to a hash of the HTTP request and not
 * of the operation, because the same request can lead to another operation when it is retried, for
 * example if an embedder returns a slightly different vector.
 */
public final class IdempotencyHeader {
  public static final String NAME = "Idempotency-Key";

  /** The response header that marks a recorded result. */
  static final String REPLAYED = "Idempotency-Replayed";

  public static final String DESCRIPTION =
      "a unique key of 1 to 255 printable ASCII characters, such as a UUID; for one hour, a retry"
          + " of the same request with this key returns the original result and is not applied"
          + " again";

  private IdempotencyHeader() {}

  /**
   * Returns the request's key, or null if it has none or the route only reads.
   *
   * @param body the body, or null if the route has none
   * @throws HttpException if the header is invalid, or the route cannot honor it
   */
  public static @Nullable IdempotencyKey parse(
      Route<?, ?> route, Request request, byte @Nullable [] body) {
    List<String> keys = request.getHeaders().getValuesList(NAME);
    if (keys.isEmpty() || !route.mutating()) {
      return null;
    }
    if (route.kind() != Route.Kind.WRITE) {
      throw HttpException.invalid(
          "%s %s cannot deduplicate retries; remove the %s header"
              .formatted(route.method(), route.path(), NAME));
    }
    if (keys.size() > 1) {
      throw HttpException.invalid("the " + NAME + " header is repeated");
    }
    byte[] hash = hash(request, body);
    try {
      return IdempotencyKey.newBuilder()
          .setKey(new io.quorate.command.IdempotencyKey(keys.getFirst(), Bytes.wrap(hash)).key())
          .setRequestHash(ByteString.copyFrom(hash))
          .build();
    } catch (InvalidCommandException e) {
      throw HttpException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Hashes a request without its timeout, so that a retry may allow more or less time. */
  private static byte[] hash(Request request, byte @Nullable [] body) {
    Hasher hasher = Hashing.sha256().newHasher();
    // A request line cannot contain a line feed, so the parts are unambiguous.
    hasher.putString(request.getMethod() + " " + request.getHttpURI().getPath(), UTF_8);
    String query = Objects.requireNonNullElse(request.getHttpURI().getQuery(), "");
    for (String parameter : Splitter.on('&').omitEmptyStrings().split(query)) {
      if (!parameter.startsWith(CallOptions.TIMEOUT_MS + "=")) {
        hasher.putString(" " + parameter, UTF_8);
      }
    }
    hasher.putByte((byte) '\n');
    return (body == null ? hasher : hasher.putBytes(body)).hash().asBytes();
  }
}
