package io.quorate.cli.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.JsonDocument;
import io.quorate.client.Bytes;
import io.quorate.client.internal.Results;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WatchCommandTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private void send(WatchEvent.Type type, WatchEvent.Builder event) {
    var revision = cluster.watch().script.size() + 1;
    event.setType(type).setRevision(revision).setCursor("c" + revision);
    cluster
        .watch()
        .script
        .add(WatchResponse.newBuilder().addEvents(event).setCursor(event.getCursor()).build());
  }

  private void send(WatchEvent.Type type, String key, String value) {
    var kv =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    send(type, WatchEvent.newBuilder().setKv(kv));
  }

  @Test
  void printsOneLinePerChangeAndTheCursorAfterTheLastLine() {
    send(WatchEvent.Type.PUT, "a/1", "two\nlines");
    send(WatchEvent.Type.EXPIRE, "a/1", "");
    send(WatchEvent.Type.PUT, "a/2", "beyond the limit");
    var result = cluster.run("watch", "a/", "--limit", "2");
    assertEquals(ExitCode.OK, result.code(), result::toString);
    assertEquals("1\tPUT\ta/1\ttwo\\nlines\n2\tEXPIRE\ta/1\n", result.out());
    assertEquals("To resume, use --cursor c2\n", result.err());
    assertEquals("a/", cluster.watch().requests.getFirst().getPrefix().toStringUtf8());
  }

  @Test
  void printsOneJsonObjectPerEvent() {
    send(WatchEvent.Type.PUT, "a", "1");
    send(WatchEvent.Type.EXPIRE, "a", "");
    var result =
        cluster.run("watch", "--key=a", "--cursor=c0", "--progress", "--limit=2", "-ojson");
    var events = result.out().lines().map(JsonDocument::of).toList();
    assertEquals(
        List.of("progress", "put", "expire"), events.stream().map(it -> it.get("type")).toList());
    assertEquals(
        List.of("a", "1", "1", "c1"),
        List.of("key", "value", "revision", "cursor").stream().map(events.get(1)::get).toList());
    assertEquals("c2", JsonDocument.of(result.err()).get("cursor"));
    assertEquals("c0", cluster.watch().requests.getFirst().getCursor());
  }

  @Test
  void printsTheSnapshotAndTheDropOfACollection() {
    send(
        WatchEvent.Type.PUT, WatchEvent.newBuilder().setDocument(Document.newBuilder().setId("d")));
    cluster
        .watch()
        .script
        .add(
            WatchResponse.newBuilder()
                .setSnapshotComplete(true)
                .setRevision(2)
                .setCursor("c2")
                .build());
    send(WatchEvent.Type.DROP, WatchEvent.newBuilder());
    var result = cluster.run("watch", "--collection", "articles", "--snapshot", "--limit", "2");
    assertEquals("1\tPUT\td\t{}\n2\tSNAPSHOT_COMPLETE\tc2\n3\tDROP\n", result.out());
    assertTrue(cluster.watch().requests.getFirst().hasSnapshot());
  }

  @Test
  void startsAtARevisionOrAfterAToken() {
    send(WatchEvent.Type.PUT, "a", "1");
    var token = new Results.ConsistencyToken(Bytes.utf8("group"), 1, 2, 3, 41, 0);
    assertEquals(ExitCode.OK, cluster.run("watch", "a", "--limit=1", "--start-revision=42").code());
    assertEquals(42, cluster.watch().requests.getLast().getStartRevision());
    assertEquals(ExitCode.OK, cluster.run("watch", "a", "--limit=1", "--after=" + token).code());
    assertEquals(41, cluster.watch().requests.getLast().getAfter().getRevision());

    cluster.watch().error = Error.newBuilder().setCode(ErrorCode.FUTURE_REVISION).build();
    assertEquals(ExitCode.FAILED, cluster.run("watch", "a", "--start-revision=99").code());
  }

  @Test
  void anExpiredCursorFailsWithAdvice() {
    cluster.watch().error = Error.newBuilder().setCode(ErrorCode.CURSOR_EXPIRED).build();
    var result = cluster.run("watch", "", "--cursor", "old");
    assertEquals(ExitCode.FAILED, result.code(), result::toString);
    assertTrue(result.err().contains("use --snapshot"), result::toString);
  }

  @Test
  void rejectsAmbiguousArguments() {
    for (var line :
        List.of(
            "watch",
            "watch a --key b",
            "watch a --snapshot --cursor c",
            "watch a --limit 0",
            "watch a --start-revision 0",
            "watch a --start-revision 1 --cursor c")) {
      assertEquals(ExitCode.USAGE, cluster.run(line.split(" ", -1)).code(), line);
    }
  }
}
