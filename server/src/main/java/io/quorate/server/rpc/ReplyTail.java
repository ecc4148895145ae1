package io.quorate.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.server.admission.LargeReplyLimiter;
import io.quorate.server.api.RequestException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Further elements of a repeated field in a large response. They are kept outside the heap, in the
 * transport's encoding. The response itself must have the first element. Thread-safe.
 */
public final class ReplyTail implements AutoCloseable {
  private static final int CHUNK_BYTES = 1 << 20;

  private record Chunk(Arena arena, ByteBuffer data) {}

  private final FieldDescriptor field;
  private final Function<Message, List<ByteBuffer>> encoder;
  private final LargeReplyLimiter.Reservation memory;

  @GuardedBy("this")
  private final Deque<Chunk> chunks = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean closed;

  private volatile long bytes;

  ReplyTail(
      FieldDescriptor field,
      Function<Message, List<ByteBuffer>> encoder,
      LargeReplyLimiter.Reservation memory) {
    this.field = field;
    this.encoder = encoder;
    this.memory = memory;
  }

  public FieldDescriptor field() {
    return field;
  }

  /** Returns the encoded size of the elements that were added. */
  public long bytes() {
    return bytes;
  }

  /** Returns a future that completes once a few more megabytes may be added. */
  public CompletableFuture<?> ready() {
    return memory.ready();
  }

  /** Appends an element, or throws RESULT_TOO_LARGE if the node could never hold the reply. */
  @SuppressWarnings("MustBeClosedChecker") // freeFirst closes the arenas.
  public synchronized void add(Message element) {
    requireOpen();
    for (ByteBuffer part : encoder.apply(element)) {
      bytes += part.remaining();
      while (part.hasRemaining()) {
        if (chunks.isEmpty() || !chunks.getLast().data.hasRemaining()) {
          memory.grow(CHUNK_BYTES);
          Arena arena = Arena.ofShared();
          chunks.add(new Chunk(arena, arena.allocate(CHUNK_BYTES).asByteBuffer()));
        }
        ByteBuffer target = chunks.getLast().data;
        int length = Math.min(part.remaining(), target.remaining());
        target.put(part.slice(part.position(), length));
        part.position(part.position() + length);
      }
    }
  }

  private synchronized void requireOpen() {
    if (closed) {
      throw RequestException.unavailable("the call has ended");
    }
  }

  /** Ends the client's turn, and returns the data, which is valid until it is freed. */
  public synchronized List<ByteBuffer> beginSending(Runnable disconnect) {
    requireOpen();
    memory.beginSending(disconnect);
    return chunks.stream().map(chunk -> chunk.data.flip()).toList();
  }

  /** Frees the first buffer. It stays reserved, because the transport now has a copy. */
  public synchronized void freeFirst() {
    chunks.remove().arena.close();
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      while (!chunks.isEmpty()) {
        freeFirst();
      }
    }
    memory.close();
  }
}
