package io.quorate.server.storage.state;

import static org.awaitility.Awaitility.await;

import io.quorate.engine.Engine;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration") // slow
class StateFlusherTest {
  @Test
  void flushesEntriesThatTookLongToApplyBeforeTheOtherLimits(@TempDir Path directory) {
    var state = new LocalState(Runnable::run);
    try (var engine = Engine.open(directory, StoreOptions.SMALL)) {
      state.onOpened(engine);
      try (var _ =
          new StateFlusher(state, Long.MAX_VALUE, Duration.ofHours(1), () -> TestDisks.EMPTY)) {
        engine.advance(1, 0);
        state.addApplyTime(Duration.ofSeconds(1).toNanos());
        state.applied(engine.applied());
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> engine.durable().equals(engine.applied()));
      }
    }
  }
}
