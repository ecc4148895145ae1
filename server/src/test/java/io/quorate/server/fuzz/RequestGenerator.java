package io.quorate.server.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import io.quorate.command.Limits;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.WriteRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Generates one raw request from the protobuf descriptors, so that new operations and fields are
 * covered automatically. It knows the names of common fields, but no combination of them.
 *
 * <p>Numbers are chosen relative to the {@link References}: "my session", "the sequence number
 * before this one", "the latest lease". The same seed therefore yields the next link of a chain
 * whenever the references have advanced.
 */
final class RequestGenerator {
  /** The fields without which most messages are invalid. All others are set by chance. */
  private static final Set<String> USUALLY_SET =
      Set.of(
          "key",
          "start",
          "end",
          "collection",
          "alias",
          "name",
          "id",
          "ids",
          "documents",
          "fields",
          "values",
          "session_id",
          "sequence",
          "epoch",
          "next_change",
          "requests",
          "result",
          "compare",
          "then",
          "url",
          "user",
          "role",
          "hash");

  private static final List<String> PATHS = List.of("a", "b", "text", "a.b", "a.b.c", "b.a");
  private static final List<String> OPERATORS =
      List.of("$and", "$or", "$not", "$eq", "$gt", "$in", "$exists", "$contains");
  private static final int[] SIZES = {
    Limits.KEY_BYTES, 64 << 10, Limits.DOCUMENT_BYTES, Limits.VALUE_BYTES, 2 << 20, 4 << 20
  };

  private final SplittableRandom random;
  private final References references;
  private final long swarm;

  /** The probability that an optional field is set. */
  private final double density;

  /** The probability that a size, count or number is at a limit, or is otherwise unusual. */
  private final double extremes;

  private long session;
  private int remainingMessages = 3000;
  private long remainingBytes = 8 << 20;

  /**
   * Creates the generator of one request.
   *
   * @param swarm the seed that selects which optional fields are likely
   */
  RequestGenerator(long seed, long swarm, References references) {
    this.swarm = swarm;
    this.random = new SplittableRandom(seed);
    this.references = references;
    this.density = pick(List.of(0.05, 0.15, 0.3, 0.5));
    this.extremes = chance(0.75) ? 0 : pick(List.of(0.02, 0.05, 0.1, 0.3));
  }

  /** Returns a write with one of the given kinds of operation. */
  WriteRequest write(List<FieldDescriptor> kinds) {
    var request = WriteRequest.newBuilder();
    session = references.session(random.nextInt(4));
    switch (random.nextInt(5)) {
      case 0, 1, 2 -> {
        // Most sequence numbers are new, and the others are retries or arrive out of order.
        long sequence = chance(0.85) ? references.nextSequence(session) : sequence(session);
        long lag = pick(List.of(1L, 2L, 5L, Long.MAX_VALUE, Long.MAX_VALUE));
        request.setSessionId(session).setSequence(sequence);
        request.setAcknowledged(Math.max(0, sequence - lag));
      }
      case 3 ->
          request
              .getIdempotencyKeyBuilder()
              .setKey(name("i"))
              .setRequestHash(ByteString.copyFromUtf8(chance(0.9) ? "h" : "other"));
      default -> {}
    }
    var operation = Operation.newBuilder();
    set(operation, pick(kinds), 0);
    // Like a node, which adds a condition for each alias, but possibly an outdated one.
    if (operation.hasSetAlias() && chance(0.8)) {
      String alias = operation.getSetAlias().getAlias();
      references
          .collectionOf(alias)
          .ifPresent(it -> operation.addConditionsBuilder().setAlias(alias).setCollection(it));
    } else if (chance(0.03)) {
      set(operation, Operation.getDescriptor().findFieldByName("conditions"), 0);
    }
    return request.setOperation(operation).build();
  }

  AuthChange authChange() {
    return (AuthChange) message(AuthChange.newBuilder(), 0);
  }

  private Message message(Message.Builder builder, int depth) {
    Descriptor type = builder.getDescriptorForType();
    if (remainingMessages-- <= 0) {
      return builder.build();
    }
    if (builder instanceof OperationResult.Builder && chance(0.8)) {
      return references.result(random.nextInt(3));
    }
    for (OneofDescriptor oneof : type.getRealOneofs()) {
      FieldDescriptor field = pick(oneof.getFields());
      boolean isStep = builder instanceof Operation.Builder;
      // Most steps of a transaction must be valid, or few transactions would be.
      while (isStep
          && field.getName().matches(".*(lease|session|resolve|ollection|alias|compact).*")) {
        field = pick(oneof.getFields());
      }
      set(builder, field, depth);
    }
    for (FieldDescriptor field : type.getFields()) {
      if (field.getRealContainingOneof() == null && chance(probability(field, depth))) {
        set(builder, field, depth);
      }
    }
    Message message = builder.build();
    return chance(extremes / 4) ? nest(message) : message;
  }

  private double probability(FieldDescriptor field, int depth) {
    String type = field.getContainingType().getName();
    String name = field.getName();
    if (name.equals("conditions")) {
      return extremes / 10;
    }
    if (type.equals("Compare") && name.equals("end")) {
      return density;
    }
    boolean usual =
        USUALLY_SET.contains(name)
            || type.matches("Field|FenceCollection|CopyCondition")
            || (type.startsWith("Lease") && !(type + name).equals("LeaseGrantlease_id"));
    // Recursive messages must end.
    if (depth > 12 && field.isRepeated()) {
      return 0;
    }
    // Each run emphasizes some of the optional fields, and omits others.
    return switch (new SplittableRandom(swarm + field.getFullName().hashCode()).nextInt(6)) {
      case 0 -> usual ? 0.97 : 0.8;
      case 1, 2 -> usual ? 0.97 : 0;
      default -> usual ? 0.97 : density;
    };
  }

  /** Wraps a recursive message in itself, up to about the limit on its depth. */
  private Message nest(Message message) {
    for (int levels = 1 + random.nextInt(45); levels > 0; levels--) {
      switch (message) {
        case Value inner -> {
          var outer = Value.newBuilder();
          outer.getObjectBuilder().addFieldsBuilder().setName("a").setValue(inner);
          message = outer.build();
          levels--;
        }
        case Operation inner -> {
          var outer = Operation.newBuilder();
          outer.getTransactionBuilder().addThen(inner);
          message = outer.build();
          levels -= 4;
        }
        case OperationResult inner -> {
          var outer = OperationResult.newBuilder();
          outer.getTransactionBuilder().addResults(inner);
          message = outer.build();
        }
        default -> levels = 0;
      }
    }
    return message;
  }

  private void set(Message.Builder builder, FieldDescriptor field, int depth) {
    if (!field.isRepeated()) {
      builder.setField(field, value(builder, field, depth));
      return;
    }
    int count = chance(extremes) ? pick(List.of(16, 255, 512, 1000, 4096)) : 1 + random.nextInt(2);
    if (field.getName().equals("vector") && count < Limits.DIMENSION) {
      count = 2;
    }
    for (int i = 0; i < count && (i == 0 || remainingMessages > 0); i++) {
      builder.addRepeatedField(field, value(builder, field, depth));
    }
  }

  private Object value(Message.Builder parent, FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case MESSAGE -> message(parent.newBuilderForField(field), depth + 1);
      case ENUM -> pick(field.getEnumType().getValues());
      case BOOLEAN -> true;
      case FLOAT -> chance(extremes / 100) ? Float.MAX_VALUE : (float) random.nextInt(-2, 3);
      case DOUBLE -> chance(extremes) ? -0.0 : random.nextInt(4) / 2.0;
      case INT -> (int) number(field.getName());
      case LONG -> number(field.getName());
      case STRING -> text(field);
      case BYTE_STRING -> bytes(field.getName());
    };
  }

  private long number(String field) {
    if (chance(extremes)) {
      return pick(List.of(0L, -1L, 1000L, 4096L, 1L << 31, Limits.KEY_TTL_MAX_MS, Long.MAX_VALUE));
    }
    int back = random.nextInt(4);
    return switch (field) {
      case "session_id" -> chance(0.6) ? session : references.session(back);
      case "sequence" -> sequence(session);
      case "lease_id" -> references.lease(back);
      case "ttl_ms" -> pick(List.of(1000L, 1500L, 60_000L, Limits.LEASE_TTL_MAX_MS));
      case "fence" -> references.fence;
      case "dimension" -> 2;
      case "epoch" -> references.epoch;
      case "next_change" -> references.nextChange - (chance(0.8) ? 0 : back);
      default -> field.endsWith("revision") ? Math.max(0, references.revision - back) : back;
    };
  }

  /** Returns a number near the highest one that the session has used, or one far beyond it. */
  private long sequence(long of) {
    long offset = chance(0.2) ? 1000 + references.fresh() : pick(List.of(-2, -1, -1, 0, 1));
    return Math.max(1, references.lastSequence(of) + offset);
  }

  private String text(FieldDescriptor field) {
    if (chance(extremes / 2)) {
      return switch (random.nextInt(4)) {
        case 0 -> pick(List.of("", "\0", "a\0b", ".", "é"));
        case 1 -> "a.".repeat(random.nextInt(20)) + "a";
        case 2 -> "x".repeat(pick(List.of(64, 128, 255, 256, 512)));
        default -> "x".repeat(largeSize());
      };
    }
    String type = field.getContainingType().getName();
    return switch (field.getName()) {
      case "name", "collection" -> {
        if (type.equals("Field")) {
          yield chance(0.05) ? pick(OPERATORS) : chance(0.7) ? pick(PATHS) : name("f");
        }
        yield type.startsWith("Auth") ? pick(References.USERS) : collectionName(0.05);
      }
      case "alias" -> collectionName(0.9);
      case "id", "ids" -> name("d");
      case "user", "role", "roles", "delete_user", "delete_role" -> pick(References.USERS);
      case "idempotency_key" -> name("i");
      case "url" -> "http://embedder.example/v1";
      case "language" -> "en";
      default -> pick(PATHS);
    };
  }

  /**
   * Returns a name that usually belongs to an alias, or one that usually belongs to a collection.
   */
  private String collectionName(double ofAlias) {
    return (chance(ofAlias) ? "a" : "c") + random.nextInt(3);
  }

  private ByteString bytes(String field) {
    if (field.equals("value") ? chance(extremes) : chance(extremes / 10)) {
      byte[] large = new byte[largeSize()];
      Arrays.fill(large, (byte) random.nextInt());
      return ByteString.copyFrom(large);
    }
    String text =
        switch (field) {
          case "start" -> pick(List.of("a", "d", "k", "k1", name("k")));
          case "end" -> pick(List.of("l", "z", "k5", "k1\0"));
          case "hash" -> "h".repeat(32);
          case "request_hash" -> "h";
          case "key" -> chance(0.1) ? name("d") : name("k") + (chance(0.1) ? "/.lock" : "");
          default -> "v".repeat(random.nextInt(3));
        };
    boolean padded = field.equals("key") && chance(extremes / 2);
    return ByteString.copyFromUtf8(
        padded ? text + "x".repeat(Limits.KEY_BYTES - text.length()) : text);
  }

  /** Returns a size within a few hundred bytes of one of the limits. */
  private int largeSize() {
    int size = SIZES[random.nextInt(SIZES.length)] - random.nextInt(-2, 300);
    remainingBytes -= size;
    return remainingBytes < 0 ? 1 : size;
  }

  /** Returns one of a few common names, or a name that was never used before. */
  private String name(String prefix) {
    return prefix + (chance(0.7) ? random.nextInt(6) : references.fresh());
  }

  private boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
