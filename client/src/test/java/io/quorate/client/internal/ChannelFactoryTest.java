package io.quorate.client.internal;

import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class ChannelFactoryTest {
  private static final int THREADS = 8;
  private static final int CHANNELS = 200;

  /**
   * The factory must be thread-safe, because application threads open their own channels, for
   * example to query one node's status.
   */
  @Test
  void opensChannelsConcurrently() {
    var loop = new ClientEventLoop(null);
    var channels = new ChannelFactory(loop, ChannelSecurity.PLAINTEXT, "test");
    var threads = Executors.newFixedThreadPool(THREADS);
    try {
      var done = new ArrayList<CompletableFuture<Void>>();
      for (var i = 0; i < THREADS; i++) {
        done.add(CompletableFuture.runAsync(() -> openAndClose(channels), threads));
      }
      CompletableFuture.allOf(done.toArray(CompletableFuture[]::new)).join();
      await().until(channels::allTerminated);
    } finally {
      threads.shutdown();
      loop.tryExecute(() -> loop.close(channels::allTerminated));
    }
  }

  private static void openAndClose(ChannelFactory channels) {
    for (var i = 0; i < CHANNELS; i++) {
      var unused = channels.open("127.0.0.1:1", 1_000).shutdownNow();
    }
  }
}
