package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.thread.Invocable;

/** Reads an HTTP request body without blocking, and completes with the body's bytes. */
final class BodyReader extends CompletableFuture<byte[]> implements Invocable.Task {
  private final Content.Source source;
  private final int maxBytes;
  private final IntConsumer onChunk;
  private final InvocationType invocationType;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();

  /**
   * Creates a reader, which starts when {@link #run} is called.
   *
   * @param maxBytes the maximum size of the body, in bytes
   * @param onChunk a callback that receives the size of each chunk and may throw to reject the
   *     request
   * @param invocationType whether the stages that depend on this future may block. If they do not,
   *     Jetty runs them on its selector thread
   */
  BodyReader(
      Content.Source source, int maxBytes, IntConsumer onChunk, InvocationType invocationType) {
    this.invocationType = invocationType;
    this.source = source;
    this.maxBytes = maxBytes;
    this.onChunk = onChunk;
  }

  @Override
  public InvocationType getInvocationType() {
    return invocationType;
  }

  /** Consumes the available chunks and registers to be called again when more arrive. */
  @Override
  public void run() {
    try {
      while (!isDone()) {
        Content.Chunk chunk = source.read();
        if (chunk == null) {
          source.demand(this);
          return;
        }
        append(chunk);
      }
    } catch (RuntimeException e) {
      completeExceptionally(e);
    }
  }

  private void append(Content.Chunk chunk) {
    if (Content.Chunk.isFailure(chunk)) {
      completeExceptionally(failure(chunk.getFailure()));
      return;
    }
    try {
      ByteBuffer bytes = chunk.getByteBuffer();
      if (buffer.size() + bytes.remaining() > maxBytes) {
        throw HttpException.tooLarge(maxBytes);
      }
      onChunk.accept(bytes.remaining());
      byte[] copy = new byte[bytes.remaining()];
      bytes.get(copy);
      buffer.writeBytes(copy);
    } finally {
      chunk.release();
    }
    if (chunk.isLast()) {
      complete(buffer.toByteArray());
    }
  }

  private static HttpException failure(Throwable cause) {
    return cause instanceof TimeoutException
        ? new HttpException(
            408, ErrorCode.TIMEOUT, "timed out reading the request body; retry the request")
        : HttpException.invalid("failed to read the request body: " + cause);
  }
}
