package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.Requester;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.v1.ListLocks;
import io.quorate.proto.v1.LockContender;
import io.quorate.proto.v1.LockInfo;
import io.quorate.proto.v1.LockList;
import io.quorate.proto.v1.ReadReply;
import java.util.Comparator;
import java.util.List;

/** Lists one page of locks, with their holders and waiters. */
record LockListQuery(ListLocks request, Requester requester) implements ReadQuery {
  private static final int MAX_LOCKS = 1000;
  private static final int MAX_WAITERS = 100;
  private static final int MAX_QUEUE_KEYS = 10_000;
  private static final int PAGE_BYTES = 1 << 20;

  @Override
  public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
    int limit = request.getLimit() <= 0 ? MAX_LOCKS : Math.min(request.getLimit(), MAX_LOCKS);
    var page = LockList.newBuilder();
    long bytes = 0;
    int queueKeys = 0;
    for (String name : view.lockNames(request.getPrefix(), request.getPage(), limit + 1)) {
      if (page.getLocksCount() == limit || bytes >= PAGE_BYTES || queueKeys >= MAX_QUEUE_KEYS) {
        page.setNextPage(name);
        break;
      }
      Bytes start = Bytes.utf8(name + LockKeyFormat.WAITERS);
      List<KeyValue> queue = keys(view, start, start.prefixEnd());
      queueKeys += queue.size();
      LockInfo lock = lock(view, name, leased(queue));
      bytes += lock.getSerializedSize();
      page.addLocks(lock);
    }
    reply.setLocks(page);
  }

  private LockInfo lock(StateView view, String name, List<KeyValue> waiters) {
    Bytes holder = Bytes.utf8(name + LockKeyFormat.HOLDER);
    var lock = LockInfo.newBuilder().setName(name).setWaiterCount(waiters.size());
    leased(keys(view, holder, holder.concat(Bytes.wrap(new byte[1]))))
        .forEach(key -> lock.setHolder(contender(view, key)));
    waiters.stream().limit(MAX_WAITERS).forEach(key -> lock.addWaiters(contender(view, key)));
    return lock.build();
  }

  private static List<KeyValue> keys(StateView view, Bytes start, Bytes end) {
    return view.scan(start, end, MAX_QUEUE_KEYS, Long.MAX_VALUE, true).records();
  }

  private static List<KeyValue> leased(List<KeyValue> keys) {
    return keys.stream()
        .filter(key -> key.leaseId() != 0)
        .sorted(Comparator.comparingLong(KeyValue::createRevision))
        .toList();
  }

  private LockContender contender(StateView view, KeyValue key) {
    Bytes value = view.get(key.key()).orElse(key).value().head(LockKeyFormat.MAX_VALUE_BYTES);
    var contender = LockContender.newBuilder().setKv(key.toProto(value.toByteString()));
    view.lease(key.leaseId(), requester).map(ReadQuery::result).ifPresent(contender::setLease);
    return contender.build();
  }

  @Override
  public boolean isLongRunning() {
    return true;
  }
}
