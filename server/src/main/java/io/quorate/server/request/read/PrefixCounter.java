package io.quorate.server.request.read;

import static io.quorate.server.api.ReadApi.MAX_USAGE_DEPTH;
import static io.quorate.server.api.ReadApi.MAX_USAGE_PREFIXES;

import com.google.common.base.CharMatcher;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.proto.v1.PrefixUsage;
import io.quorate.proto.v1.Usage;
import io.quorate.proto.v1.UsageRequest;
import io.quorate.server.api.RequestException;
import io.quorate.store.StateReader;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Finds the largest prefixes in one pass over sorted keys, exactly and in constant memory.
 *
 * <p>The keys of a prefix are adjacent, so only the prefixes of the current key can still grow. The
 * page token contains those and the largest finished ones, so any node can continue. A forged token
 * can only falsify its sender's own result. Not thread-safe.
 */
final class PrefixCounter implements StateReader.SizeVisitor {
  private static final int DEFAULT_LIMIT = 20;

  private record Totals(Bytes name, long count, long bytes) {}

  private final Bytes prefix;
  private final String delimiters;
  private final int depth;
  private final int limit;
  private final int requestHash;
  private final BooleanSupplier pageIsOver;

  /** The prefixes of the current key, shortest first, with the totals before their first key. */
  private final List<Totals> open = new ArrayList<>();

  private final NavigableSet<Totals> largest =
      new TreeSet<>(Comparator.comparingLong(Totals::bytes).reversed().thenComparing(Totals::name));

  private Bytes start;
  private Bytes resume = Bytes.EMPTY;
  private boolean progressed;
  private long count;
  private long bytes;

  /** Throws {@code INVALID_ARGUMENT} if the request or its page token is invalid. */
  PrefixCounter(UsageRequest request, BooleanSupplier pageIsOver) {
    this.pageIsOver = pageIsOver;
    prefix = request.getPrefix().isEmpty() ? Bytes.EMPTY : ReadQuery.key(request.getPrefix());
    delimiters = request.getDelimiters().isEmpty() ? "/:" : request.getDelimiters();
    if (delimiters.length() > 16 || !CharMatcher.ascii().matchesAllOf(delimiters)) {
      throw RequestException.invalid("delimiters must be at most 16 ASCII characters");
    }
    depth =
        RequestException.checkCount("depth", request.getDepth(), MAX_USAGE_DEPTH, MAX_USAGE_DEPTH);
    limit =
        RequestException.checkCount("limit", request.getLimit(), DEFAULT_LIMIT, MAX_USAGE_PREFIXES);
    requestHash = Objects.hash(prefix, request.getCollection(), delimiters, depth, limit);
    start = prefix;
    if (!request.getPage().isEmpty() && !restore(request.getPage().asReadOnlyByteBuffer())) {
      throw RequestException.invalid(
          "the page token is damaged, or belongs to a request with other parameters");
    }
  }

  /** Returns the key at which this page starts. */
  Bytes start() {
    return start;
  }

  @Override
  public boolean visit(Bytes key, long size) {
    if (progressed && pageIsOver.getAsBoolean()) {
      resume = key;
      return false;
    }
    progressed = true;
    closePrefixesExceptThoseOf(key);
    int from = open.isEmpty() ? prefix.size() : open.getLast().name.size();
    for (int i = from; i < key.size() && open.size() < depth; i++) {
      if (delimiters.indexOf(key.array()[i] & 0xff) >= 0) {
        open.add(new Totals(key.head(i + 1), count, bytes));
      }
    }
    if (open.isEmpty() && key.size() > prefix.size()) {
      offer(new Totals(key, 1, size));
    }
    count++;
    bytes += size;
    return true;
  }

  private void closePrefixesExceptThoseOf(Bytes key) {
    long longerCount = 0;
    while (!open.isEmpty() && !key.startsWith(open.getLast().name)) {
      Totals before = open.removeLast();
      // A prefix with the same keys as a longer one adds no information.
      if (count - before.count > longerCount) {
        longerCount = count - before.count;
        offer(new Totals(before.name, longerCount, bytes - before.bytes));
      }
    }
  }

  private void offer(Totals finished) {
    if (largest.size() < limit || finished.bytes > largest.last().bytes) {
      largest.add(finished);
      if (largest.size() > limit) {
        largest.pollLast();
      }
    }
  }

  /** Returns the result of this page and all earlier ones. */
  Usage finish() {
    var usage = Usage.newBuilder().setCount(count).setBytes(bytes);
    if (!resume.isEmpty()) {
      usage.setNextPage(save());
    }
    closePrefixesExceptThoseOf(Bytes.EMPTY);
    for (Totals row : largest) {
      usage.addPrefixes(
          PrefixUsage.newBuilder()
              .setPrefix(row.name.toByteString())
              .setCount(row.count)
              .setBytes(row.bytes));
    }
    return usage.build();
  }

  private ByteString save() {
    ByteArrayDataOutput token = ByteStreams.newDataOutput();
    token.writeInt(requestHash);
    write(token, new Totals(resume, count, bytes));
    token.writeByte(open.size());
    open.forEach(row -> write(token, row));
    token.writeByte(largest.size());
    largest.forEach(row -> write(token, row));
    return ByteString.copyFrom(token.toByteArray());
  }

  /** Continues from a page token, and returns whether it was valid. */
  private boolean restore(ByteBuffer token) {
    try {
      int hash = token.getInt();
      Totals total = read(token);
      start = total.name;
      count = total.count;
      bytes = total.bytes;
      for (int i = token.get(); i > 0; i--) {
        open.add(read(token));
      }
      for (int i = token.get(); i > 0; i--) {
        offer(read(token));
      }
      // The caller's permissions were checked only for the prefix.
      return hash == requestHash && start.startsWith(prefix) && !token.hasRemaining();
    } catch (BufferUnderflowException e) {
      return false;
    }
  }

  private static void write(ByteArrayDataOutput token, Totals row) {
    token.writeShort(row.name.size());
    token.write(row.name.array());
    token.writeLong(row.count);
    token.writeLong(row.bytes);
  }

  private static Totals read(ByteBuffer token) {
    byte[] name = new byte[Math.min(Short.toUnsignedInt(token.getShort()), Limits.KEY_BYTES)];
    token.get(name);
    return new Totals(Bytes.wrap(name), token.getLong(), token.getLong());
  }
}
