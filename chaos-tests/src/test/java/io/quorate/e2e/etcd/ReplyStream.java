package io.quorate.e2e.etcd;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The replies and the error of one call, as JSON, in the order of their arrival. */
record ReplyStream(BlockingQueue<ObjectNode> replies, Consumer<Message> sender, Runnable canceler)
    implements AutoCloseable {
  void send(Message request) {
    sender.accept(request);
  }

  /** Blocks until the next reply arrives. */
  ObjectNode next() {
    return poll(Cluster.TIMEOUT).orElseThrow(() -> new AssertionError("a reply is missing"));
  }

  Optional<ObjectNode> poll(Duration timeout) {
    try {
      return Optional.ofNullable(replies.poll(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    canceler.run();
  }
}
