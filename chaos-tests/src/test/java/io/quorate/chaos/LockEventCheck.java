package io.quorate.chaos;

import io.quorate.client.KeyValue;
import io.quorate.client.WatchEvent;
import io.quorate.client.WatchListener;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks from a watch of one lock's keys that the lock never has two holders, and that waiters
 * acquire it in order. Each contender's value must be a {@link #revision} from before its request.
 * Thread-safe.
 */
final class LockEventCheck implements WatchListener {
  private final List<String> violations = new ArrayList<>();
  private final Set<Long> tokens = new HashSet<>();

  /** The revision at which each waiting lease joined the queue, in that order. */
  private final SequencedMap<Long, Long> queue = new LinkedHashMap<>();

  private @Nullable KeyValue holder;
  private long lastHolderLease;
  private long revision;
  private int handovers;

  @Override
  public synchronized void onEvent(WatchEvent event) {
    var record = event.kv().orElseThrow();
    var lease = record.leaseId().orElseThrow();
    var put = event.type() == WatchEvent.Type.PUT;
    if (record.keyString().endsWith("/.lock")) {
      // After a promotion, a repeated request recreates its own holder key in one transaction.
      var reissued = holder == null && lease == lastHolderLease && event.revision() == revision;
      if (put && reissued) tokens.add(record.createRevision());
      if (put && !reissued) checkAcquisition(record, lease);
      lastHolderLease = lease;
      holder = put ? record : null;
    } else if (put) {
      queue.put(lease, event.revision());
    } else {
      queue.remove(lease);
    }
    revision = event.revision();
  }

  private void checkAcquisition(KeyValue record, long lease) {
    if (holder != null) violations.add("two holders: " + holder + " and " + record);
    if (record.createRevision() <= revision) violations.add("stale fencing token: " + record);
    tokens.add(record.createRevision());
    var first = queue.firstEntry();
    if (queue.containsKey(lease)) {
      handovers++;
      if (first.getKey() != lease) violations.add(record + " overtook a waiter in " + queue);
    } else if (first != null && first.getValue() <= Long.parseLong(record.valueString())) {
      violations.add(record + " bypassed a waiter that preceded its request in " + queue);
    }
  }

  @Override
  public synchronized void onError(Throwable error) {
    violations.add("the watch failed: " + error);
  }

  /** Returns the revision of the last event. */
  synchronized long revision() {
    return revision;
  }

  /** Returns how many waiters have acquired the lock. */
  synchronized int handovers() {
    return handovers;
  }

  synchronized boolean hasSeen(List<Long> fencingTokens) {
    return tokens.containsAll(fencingTokens);
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }
}
