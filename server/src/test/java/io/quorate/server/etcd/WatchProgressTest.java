package io.quorate.server.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.WatchApi.WatchStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class WatchProgressTest {
  private final List<EtcdWatch> watches = new ArrayList<>();
  private final List<EtcdWatch> woken = new ArrayList<>();
  private final List<Long> requested = new ArrayList<>();
  private final WatchProgress progress = new WatchProgress(watches, woken::add);

  @Test
  void aWatchThatIsAheadPausesOnlyAfterAReplayHasCaughtUp() {
    EtcdWatch live = watch();
    EtcdWatch replay = watch();
    progress.request(10);
    deliver(live, 15);
    assertEquals(OptionalLong.empty(), progress.poll());
    assertFalse(progress.pauses(live));

    deliver(replay, 10);
    assertEquals(OptionalLong.empty(), progress.poll());
    assertTrue(progress.pauses(live) && !progress.pauses(replay));
    assertEquals(List.of(10L, 10L, 15L), requested);

    deliver(replay, 15);
    assertEquals(OptionalLong.of(15), progress.poll());
    assertTrue(woken.contains(live) && !progress.pauses(live));
    assertEquals(OptionalLong.empty(), progress.poll());
  }

  @Test
  void aPendingReplyWaitsForANewWatch() {
    EtcdWatch first = watch();
    progress.request(10);
    EtcdWatch second = watch();
    progress.restart(10);
    deliver(first, 10);
    assertEquals(OptionalLong.empty(), progress.poll());
    deliver(second, 10);
    assertEquals(OptionalLong.of(10), progress.poll());
  }

  private void deliver(EtcdWatch watch, long revision) {
    var event = WatchEvent.newBuilder().setRevision(revision);
    assertNotNull(
        watch.translate(WatchResponse.newBuilder().setRevision(revision).addEvents(event).build()));
    progress.advanced(watch);
  }

  private EtcdWatch watch() {
    var request = WatchCreateRequest.getDefaultInstance();
    watches.add(new EtcdWatch(watches.size(), 2, request, new IdleStream(), 0, Duration.ZERO));
    return watches.getLast();
  }

  private final class IdleStream implements WatchStream {
    @Override
    public @Nullable WatchResponse poll() {
      return null;
    }

    @Override
    public @Nullable WatchResponse pollRecent(int maxBytes) {
      return null;
    }

    @Override
    public void putBack() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void requestProgress(long revision) {
      requested.add(revision);
    }

    @Override
    public void onAvailable(Runnable listener) {}

    @Override
    public void close() {}
  }
}
