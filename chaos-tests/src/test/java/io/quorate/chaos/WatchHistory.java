package io.quorate.chaos;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.OperationDetails;
import io.quorate.checker.history.Outcome;
import io.quorate.client.WatchEvent;
import io.quorate.client.WatchListener;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records commits and watch events in memory, for the watch checker. Thread-safe. */
final class WatchHistory {
  private final List<Operation> operations = new ArrayList<>();

  /** Lets all watchers share one copy of each event. */
  private final Interner<List<?>> events = Interners.newStrongInterner();

  void commit(List<List<?>> changes, Outcome outcome, @Nullable Long revision) {
    add(OperationKind.COMMIT, null, null, changes, outcome, revision);
  }

  synchronized History history() {
    return History.of(operations);
  }

  private synchronized void add(
      String f,
      @Nullable String session,
      @Nullable String key,
      List<List<?>> value,
      Outcome outcome,
      @Nullable Long revision) {
    var details =
        new OperationDetails(
            null, null, null, session, null, null, null, null, revision, null, null);
    long line = operations.size() + 1L;
    operations.add(
        new Operation(
            "watch", line, f, key, value, value, outcome, line, line, line, line, details));
  }

  /** Records the events of one watch, which must have progress events. */
  final class Watcher implements WatchListener {
    final String name;
    final String prefix;
    private List<List<?>> batch = new ArrayList<>();
    private volatile long progress;
    private volatile @Nullable Throwable failure;

    Watcher(String name, String prefix) {
      this.name = name;
      this.prefix = prefix;
    }

    @Override
    public void onEvent(WatchEvent event) {
      if (event.type() == WatchEvent.Type.PROGRESS) {
        add(OperationKind.WATCH, name, prefix, batch, Outcome.OK, event.revision());
        batch = new ArrayList<>();
        progress = event.revision();
        return;
      }
      var kv = event.kv().orElseThrow();
      var value = event.type() == WatchEvent.Type.PUT ? kv.valueString() : null;
      batch.add(
          events.intern(
              Arrays.<@Nullable Object>asList(
                  event.revision(), kv.keyString(), value, event.lastInTransaction())));
    }

    @Override
    public void onError(Throwable error) {
      failure = error;
    }

    /** Returns whether the history has this watcher's events up to the given revision. */
    boolean hasReached(long revision) {
      if (failure != null) throw new AssertionError("watcher " + name + " failed", failure);
      return progress >= revision;
    }

    @Override
    public String toString() {
      return name + " at revision " + progress;
    }
  }
}
