package io.quorate.server.ratis;

import static org.hamcrest.Matchers.lessThanOrEqualTo;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.server.TestOperations;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower that appends entries faster than it applies them. */
@Tag("integration")
class ApplyBacklogTest {
  private static final int VALUE_BYTES = 200_000;
  private static final int ENTRIES_PER_SEGMENT = 5;
  private static final int BACKLOG = 20 * ENTRIES_PER_SEGMENT;

  private final List<WeakReference<ByteString>> appendedData = new ArrayList<>();
  @AutoClose private final StandaloneRaftHost host;
  private final RatisGroup follower;

  ApplyBacklogTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
    follower = host.start(host.voters("a", "absent"));
  }

  @Test
  void keepsTheBacklogOnDiskAndAppliesAllOfIt() throws Exception {
    var log = Objects.requireNonNull(follower.division().current()).getRaftLog();
    // Index 0 cannot hold commands.
    var metadata = MetadataProto.newBuilder().setCommitIndex(-1);
    log.appendEntry(LogEntryProto.newBuilder().setTerm(1).setMetadataEntry(metadata).build())
        .join();
    append(log, BACKLOG);
    // Ratis evicts only segments that are on disk, and only when it starts a new segment.
    append(log, ENTRIES_PER_SEGMENT);

    // The open segment and three closed segments may remain on the heap.
    Awaitility.await().until(this::entriesOnHeap, lessThanOrEqualTo(4L * ENTRIES_PER_SEGMENT));

    long last = log.getNextIndex() - 1;
    var _ = log.updateCommitIndex(last, 1, false);
    host.state.awaitApplied(last).get(30, TimeUnit.SECONDS);
    try (var view = host.state.view()) {
      for (long index = 1; index <= last; index++) {
        assertEquals(value(index), view.get(key(index)).orElseThrow().value());
      }
    }
  }

  private void append(RaftLog log, int count) {
    long first = log.getNextIndex();
    var entries = LongStream.range(first, first + count).mapToObj(this::entry).toList();
    log.append(entries).forEach(CompletableFuture::join);
  }

  private LogEntryProto entry(long index) {
    var put = ProposedCommand.of(TestOperations.put(key(index), value(index)));
    var data = ByteString.copyFrom(EntryCodec.encode(new Entry(0, 0, List.of(put))));
    appendedData.add(new WeakReference<>(data));
    return LogEntryProto.newBuilder()
        .setTerm(1)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.randomId().toByteString())
                .setLogData(data))
        .build();
  }

  private long entriesOnHeap() {
    System.gc();
    return appendedData.stream().filter(data -> !data.refersTo(null)).count();
  }

  private static Bytes key(long index) {
    return Bytes.utf8("key" + index);
  }

  private static Bytes value(long index) {
    return Bytes.utf8(index + "x".repeat(VALUE_BYTES));
  }
}
