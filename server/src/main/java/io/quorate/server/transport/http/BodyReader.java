package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import org.eclipse.jetty.io.Content;

/** Collects what arrives of a request's body. */
final class BodyReader extends CompletableFuture<byte[]> implements Runnable {
  private final Content.Source source;
  private final int most;
  private final IntConsumer arriving;
  private final ByteArrayOutputStream arrived = new ByteArrayOutputStream();

  /**
   * @param most bytes that it may have
   * @param arriving is told how many bytes come, and may refuse them
   */
  BodyReader(Content.Source source, int most, IntConsumer arriving) {
    this.source = source;
    this.most = most;
    this.arriving = arriving;
  }

  /** Takes what is there, and comes back for the rest. */
  @Override
  public void run() {
    try {
      while (!isDone()) {
        Content.Chunk chunk = source.read();
        if (chunk == null) {
          source.demand(this);
          return;
        }
        take(chunk);
      }
    } catch (RuntimeException e) {
      completeExceptionally(e);
    }
  }

  private void take(Content.Chunk chunk) {
    if (Content.Chunk.isFailure(chunk)) {
      completeExceptionally(failure(chunk.getFailure()));
      return;
    }
    try {
      ByteBuffer bytes = chunk.getByteBuffer();
      if (arrived.size() + bytes.remaining() > most) {
        throw HttpException.tooLarge(most);
      }
      arriving.accept(bytes.remaining());
      byte[] copy = new byte[bytes.remaining()];
      bytes.get(copy);
      arrived.writeBytes(copy);
    } finally {
      chunk.release();
    }
    if (chunk.isLast()) {
      complete(arrived.toByteArray());
    }
  }

  private static HttpException failure(Throwable cause) {
    return cause instanceof TimeoutException
        ? new HttpException(
            408, ErrorCode.TIMEOUT, "the body took too long to arrive; send it again")
        : HttpException.invalid("the body did not arrive: " + cause);
  }
}
