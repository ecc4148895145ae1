package io.quorate.server.http;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.ReceiveBufferLimiter;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.rpc.AsyncCalls;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Invocable;

/** Reads an HTTP request body without blocking, and completes with the body's bytes. */
final class BodyReader extends CompletableFuture<byte[]> implements Invocable.Task {
  private final Request request;
  private final int maxBytes;
  private final InvocationType invocationType;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private final ReceiveBufferLimiter.Buffer memory;

  /**
   * Creates a reader, which starts when {@link #run} is called.
   *
   * @param maxBytes the maximum size of the body, in bytes
   * @param invocationType whether the stages that depend on this future may block. If they do not,
   *     Jetty runs them on its selector thread
   */
  BodyReader(
      Request request,
      ReceiveBufferLimiter buffers,
      ClientKey client,
      int maxBytes,
      InvocationType invocationType) {
    this.invocationType = invocationType;
    this.request = request;
    this.maxBytes = maxBytes;
    Executor pool = request.getComponents().getExecutor();
    this.memory = buffers.open(reason -> AsyncCalls.executeOrRun(pool, () -> abort(reason)));
    memory.chargeTo(client);
  }

  private void abort(RequestException reason) {
    if (!isDone()) {
      request.fail(reason);
    }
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
        Content.Chunk chunk = request.read();
        if (chunk == null) {
          request.demand(this);
          return;
        }
        append(chunk);
      }
    } catch (RuntimeException e) {
      memory.release();
      completeExceptionally(e);
    }
  }

  private void append(Content.Chunk chunk) {
    if (Content.Chunk.isFailure(chunk)) {
      throw failure(chunk.getFailure());
    }
    try {
      ByteBuffer bytes = chunk.getByteBuffer();
      if (buffer.size() + bytes.remaining() > maxBytes) {
        throw HttpException.tooLarge(maxBytes);
      }
      // The last chunk is not held while waiting for the client, so a body that arrives at once
      // never depends on this limit.
      if (!chunk.isLast() && buffer.size() + bytes.remaining() != request.getLength()) {
        memory.grow(bytes.remaining());
      }
      byte[] copy = new byte[bytes.remaining()];
      bytes.get(copy);
      buffer.writeBytes(copy);
    } finally {
      chunk.release();
    }
    if (chunk.isLast()) {
      memory.release();
      complete(buffer.toByteArray());
    }
  }

  private static RuntimeException failure(Throwable cause) {
    if (cause instanceof RequestException evicted) {
      return evicted;
    }
    return cause instanceof TimeoutException
        ? new HttpException(
            408, ErrorCode.TIMEOUT, "timed out reading the request body; retry the request")
        : HttpException.invalid("failed to read the request body: " + cause);
  }
}
