package io.quorate.server.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Builds the audit records of administrative actions and denied requests. A record is one JSON
 * object, and never contains a stored value, a token's secret or its hash. Thread-safe; never
 * blocks.
 */
public final class AuditLog {
  /** A log that discards all records. */
  public static final AuditLog NONE = new AuditLog("", _ -> true);

  /** The limit on records of denials, which callers without credentials can cause at will. */
  static final int DENIALS_PER_SECOND = 100;

  private static final int MAX_TEXT_LENGTH = 512;

  /** Matches the secret part of a token, and the credentials in a URL. */
  private static final Pattern SECRETS =
      Pattern.compile("(?<=qt_[0-9a-f]{16})_[\\w-]+|(?<=://)[^@\\s]{1,256}@");

  private final String node;
  private final Predicate<String> sink;
  private final RateLimit denials = new RateLimit();
  private final AtomicLong dropped = new AtomicLong();
  private final AtomicLong suppressed = new AtomicLong();

  /**
   * Creates a log.
   *
   * @param sink receives each record as a line without a terminator, and returns whether it has
   *     accepted the record; must not block
   */
  public AuditLog(String node, Predicate<String> sink) {
    this.node = node;
    this.sink = sink;
  }

  /** Records an administrative action when {@code result} completes. */
  public void adminAction(
      Caller caller, String action, JsonNode parameters, CompletableFuture<?> result) {
    NodeThreads.whenDone(
        result,
        (_, failure) -> {
          ObjectNode record = record("admin", caller, action);
          record.set("parameters", parameters);
          write(record, failure == null ? null : errorOf(failure));
        });
  }

  private static Error errorOf(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RequestException known
        ? known.error()
        : Error.newBuilder().setCode(ErrorCode.INTERNAL).setOutcome(Outcome.UNKNOWN).build();
  }

  void denied(Caller caller, String action, Error error) {
    if (denials.tryAcquire(DENIALS_PER_SECOND) > 0) {
      suppressed.incrementAndGet();
    } else {
      write(record("denied", caller, action), error);
    }
  }

  /** Returns whether {@link #reportSuppressed} has anything to record. */
  boolean hasSuppressed() {
    return suppressed.get() > 0;
  }

  /** Records how many denials the rate limit has suppressed since the last call, if any. */
  void reportSuppressed() {
    long count = suppressed.getAndSet(0);
    if (count > 0) {
      append(record("suppressed").put("count", count));
    }
  }

  private ObjectNode record(String event) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("time", Instant.now().toString())
        .put("node", node)
        .put("event", event);
  }

  private ObjectNode record(String event, Caller caller, String action) {
    ObjectNode record = record(event).put("action", sanitize(action));
    Principal principal = caller.principal();
    // The names in unverified credentials show which certificate or token a client needs replaced.
    String user = principal.name();
    String token = principal.tokenId();
    switch (caller.credentials()) {
      case Credentials.Token presented -> token = presented.id();
      case Credentials.ClientCertificate(String name) -> {
        // A name that no user can have, such as "node:n1", must not look like an identity.
        if (Limits.USER_NAME.matcher(name).matches()) {
          user = name;
        } else {
          putIfPresent(record, "common_name", name);
        }
      }
      case Credentials.MirrorCertificate(String name) -> user = "mirror:" + name;
      case Credentials.NodeCertificate peer ->
          user = Identity.ofNode(peer.name()).principal().name();
      default -> {}
    }
    putIfPresent(record, "user", user);
    putIfPresent(record, "token_id", token);
    putIfPresent(record, "address", caller.clientAddress());
    return caller.isNode() ? record.put("forwarded_by", caller.name()) : record;
  }

  private void write(ObjectNode record, @Nullable Error error) {
    record.put("result", error == null ? "OK" : error.getCode().name());
    if (error != null) {
      record.put("outcome", error.getOutcome().name());
      putIfPresent(record, "message", error.getMessage());
    }
    append(record);
  }

  private void append(ObjectNode record) {
    if (!sink.test(record.toString())) {
      dropped.incrementAndGet();
    }
  }

  /** Returns the number of records that were lost because the sink did not accept them. */
  public long dropped() {
    return dropped.get();
  }

  private static void putIfPresent(ObjectNode record, String field, String value) {
    if (!value.isEmpty()) {
      record.put(field, sanitize(value));
    }
  }

  /** Shortens text from a request, and removes secrets that a caller has put there by mistake. */
  static String sanitize(String text) {
    return Ascii.truncate(SECRETS.matcher(text).replaceAll(""), MAX_TEXT_LENGTH, "...");
  }
}
