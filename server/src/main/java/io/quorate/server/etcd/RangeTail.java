package io.quorate.server.etcd;

import io.quorate.etcd.proto.RangeResponse;
import io.quorate.proto.v1.KeyValue;
import io.quorate.server.api.RecordSink;
import io.quorate.server.rpc.ReplyTail;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Appends the later records of a large range to the call's {@link RangeResponse}. */
final class RangeTail implements RecordSink {
  private final EtcdCall call;
  private volatile @Nullable ReplyTail tail;

  RangeTail(EtcdCall call) {
    this.call = call;
  }

  private ReplyTail tail() {
    ReplyTail open = tail;
    if (open == null) {
      open = call.openTail(RangeResponse.getDescriptor().findFieldByName("kvs"));
      tail = open;
    }
    return open;
  }

  @Override
  public CompletableFuture<?> ready() {
    return tail().ready();
  }

  @Override
  public void add(KeyValue record) {
    tail().add(KvResponses.keyValue(record).build());
  }

  @Override
  public long bytes() {
    ReplyTail open = tail;
    return open == null ? 0 : open.bytes();
  }

  @Override
  public void clear() {
    call.discardTail();
    tail = null;
  }
}
