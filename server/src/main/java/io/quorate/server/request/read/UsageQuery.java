package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.Usage;
import io.quorate.proto.v1.UsageRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import java.time.Duration;

/** Measures keys or documents for a limited time, and returns a token with which to continue. */
record UsageQuery(UsageRequest request, RequestContext call) implements ReadQuery {
  private static final Duration PAGE_TIME = Duration.ofMillis(500);

  @Override
  public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
    Deadline pageEnd = Deadline.after(call.deadline().remaining().dividedBy(2)).atMost(PAGE_TIME);
    var counter = new PrefixCounter(request, pageEnd::isPast);
    Bytes end = Bytes.copyOf(request.getPrefix()).prefixEnd();
    view.sizes(request.getCollection(), counter.start(), end, counter);
    Usage usage = counter.finish();
    call.memory().grow(2L * usage.getSerializedSize());
    reply.setUsage(usage);
  }

  @Override
  public boolean isLongRunning() {
    return true;
  }
}
