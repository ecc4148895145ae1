package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.client.FakeCluster.ResponseMode;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordHistoryTest {
  private static final Pattern VARYING =
      Pattern.compile(
          "\"process\":\\d+,|,\"(session|node|operation)\":\"[^\"]+\"|,\"(time|staleness_ms|attempts)\":\\d+");

  @TempDir Path directory;
  private final FakeCluster cluster = new FakeCluster(3);

  @AfterEach
  void close() {
    cluster.close();
  }

  private Path file() {
    return directory.resolve("history.jsonl");
  }

  private List<String> record(HistoryRecording recording, Consumer<Kv> work) throws IOException {
    try (var client =
        cluster.client().timeout(Duration.ofSeconds(2)).recordHistory(recording).build()) {
      work.accept(client.kv());
    }
    return Files.readAllLines(file());
  }

  /**
   * Runs the workload and returns the recorded operation history, without the fields that vary
   * between runs.
   */
  private String record(Consumer<Kv> work) throws IOException {
    var lines = String.join("\n", record(HistoryRecording.to(file()), work)) + "\n";
    return VARYING.matcher(lines).replaceAll("");
  }

  @Test
  void recordsATentativePutAsUnknown() throws IOException {
    cluster.tentative = true;
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"info","f":"write","key":"a"}
        """,
        record(kv -> assertTrue(kv.put("a", "1").tentative())));
  }

  @Test
  void closeOnAnInterruptedThreadCompletesTheFileAndClosesTheSession() throws IOException {
    var client = cluster.client().recordHistory(HistoryRecording.to(file())).build();
    client.kv().put("a", "1");
    Thread.currentThread().interrupt();
    client.close();
    assertTrue(Thread.interrupted(), "the interrupt status must stay set");
    assertEquals(0, cluster.sessions());
    assertEquals(2, Files.readAllLines(file()).size());
  }

  @Test
  void recordsPutsAndReadsWithVersions() throws IOException {
    var history =
        record(kv -> {
          var unused = kv.put("a", "1");
          var got = kv.get("a");
          var absent = kv.get("b");
          assertTrue(got.found() && !absent.found());
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"ok","f":"write","key":"a","version":[2,1]}
        {"type":"invoke","f":"read","key":"a","value":null}
        {"type":"ok","f":"read","key":"a","value":"1","version":[2,1],"consistency":"linearizable"}
        {"type":"invoke","f":"read","key":"b","value":null}
        {"type":"ok","f":"read","key":"b","value":null,"consistency":"linearizable"}
        """,
        history);
  }

  @Test
  void recordsARejectedWriteAsFailedAndATimeoutAsUnknown() throws IOException {
    var history =
        record(kv -> {
          var unused = kv.put("a", "1", PutOptions.defaults().ifAbsent());
          assertThrows(
              PreconditionFailedException.class,
              () -> kv.put("a", "2", PutOptions.defaults().ifAbsent()));
          cluster.script((node, request) -> request.hasWrite() ? Reaction.IGNORE : Reaction.SERVE);
          assertThrows(
              QuorateException.class, () -> kv.withTimeout(Duration.ofMillis(300)).put("a", "3"));
        });
    assertEquals(
        """
        {"type":"invoke","f":"cas","key":"a","value":[null,"1"]}
        {"type":"ok","f":"cas","key":"a","version":[2,1]}
        {"type":"invoke","f":"cas","key":"a","value":[null,"2"]}
        {"type":"fail","f":"cas","key":"a","version":1}
        {"type":"invoke","f":"write","key":"a","value":"3"}
        {"type":"info","f":"write","key":"a"}
        """,
        history);
  }

  @Test
  void recordsExpectedAndActualVersions() throws IOException {
    var history =
        record(kv -> {
          var first = kv.put("a", "1");
          var ifFirst = PutOptions.defaults().ifVersion(first.version());
          var second = kv.put("a", "2", ifFirst);
          assertThrows(PreconditionFailedException.class, () -> kv.put("a", "3", ifFirst));
          assertEquals(2, second.version());
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"ok","f":"write","key":"a","version":[2,1]}
        {"type":"invoke","f":"write","key":"a","value":"2","expected":1}
        {"type":"ok","f":"write","key":"a","version":[2,2]}
        {"type":"invoke","f":"write","key":"a","value":"3","expected":1}
        {"type":"fail","f":"write","key":"a","version":2}
        """,
        history);
  }

  /**
   * Makes every write fail with CONCERN_NOT_MET. {@code applied} controls whether the write takes
   * effect.
   */
  private void unmetConcerns(boolean applied) {
    var unmet = Error.newBuilder().setCode(ErrorCode.CONCERN_NOT_MET).build();
    cluster.script((node, request) ->
        request.hasWrite() ? new Reaction(applied, ResponseMode.REPLY, unmet, 0) : Reaction.SERVE);
  }

  @Test
  void recordsAWriteWithAnUnmetConcernAsOk() throws IOException {
    var history =
        record(kv -> {
          var unused = kv.put("a", "1");
          unmetConcerns(true);
          assertThrows(ConcernNotMetException.class, () -> kv.put("a", "2"));
          assertEquals("2", kv.get("a").kv().orElseThrow().value().utf8());
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"ok","f":"write","key":"a","version":[2,1]}
        {"type":"invoke","f":"write","key":"a","value":"2"}
        {"type":"ok","f":"write","key":"a"}
        {"type":"invoke","f":"read","key":"a","value":null}
        {"type":"ok","f":"read","key":"a","value":"2","version":[2,2],"consistency":"linearizable"}
        """,
        history);
  }

  @Test
  void recordsARejectedWriteAsOkIfTheServerReportsItApplied() throws IOException {
    var history =
        record(kv -> {
          var unused = kv.put("lock", "alice");
          unmetConcerns(false);
          assertThrows(
              ConcernNotMetException.class,
              () -> kv.put("lock", "bob", PutOptions.defaults().ifAbsent()));
          assertEquals("alice", kv.get("lock").kv().orElseThrow().value().utf8());
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"lock","value":"alice"}
        {"type":"ok","f":"write","key":"lock","version":[2,1]}
        {"type":"invoke","f":"cas","key":"lock","value":[null,"bob"]}
        {"type":"ok","f":"cas","key":"lock"}
        {"type":"invoke","f":"read","key":"lock","value":null}
        {"type":"ok","f":"read","key":"lock","value":"alice","version":[2,1],"consistency":"linearizable"}
        """,
        history);
  }

  @Test
  void recordsTheAttemptCountOfRetriedCalls() throws IOException {
    var sent = new AtomicInteger();
    var history =
        record(
            HistoryRecording.to(file()),
            kv -> {
              var once = kv.put("a", "1");
              cluster.script((node, request) ->
                  request.hasWrite() && sent.getAndIncrement() == 0
                      ? Reaction.error(ErrorCode.UNAVAILABLE)
                      : Reaction.SERVE);
              var twice = kv.put("a", "2");
              assertEquals(List.of(1L, 2L), List.of(once.version(), twice.version()));
            });
    assertFalse(history.get(1).contains("attempts"), history::toString);
    assertTrue(history.get(3).contains("\"attempts\":2"), history::toString);
  }

  @Test
  void recordsLeaseExpiryAsADeleteOfUnknownOutcome() throws IOException {
    var history =
        record(kv -> {
          var unused = kv.put("a", "1", PutOptions.defaults().withLeaseId(7));
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"invoke","f":"delete","key":"a","value":null}
        {"type":"ok","f":"write","key":"a","version":[2,1]}
        {"type":"info","f":"delete","key":"a"}
        """,
        history);
  }

  @Test
  void recordsConcurrentCallsAsDifferentProcesses() throws IOException {
    var history =
        record(
            HistoryRecording.to(file()),
            kv -> {
              var calls = new ArrayList<CompletableFuture<?>>();
              for (var i = 0; i < 200; i++) {
                calls.add(kv.async().put("k" + i % 3, "v" + i));
                calls.add(kv.async().get("k" + i % 5));
              }
              CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).join();
            });
    assertEquals(800, history.size());
    var open = new HashSet<String>();
    for (var line : history) {
      var process = line.substring(0, line.indexOf(','));
      assertTrue(line.contains("\"invoke\"") ? open.add(process) : open.remove(process), line);
    }
    assertEquals(Set.of(), open);
  }

  @Test
  void onlySampledKeysAreRecordedAndValuesAreHashed() throws IOException {
    var history =
        record(
            HistoryRecording.to(file()).withSampleRatio(0.5).withHashedValues(),
            kv -> {
              for (var i = 0; i < 40; i++) {
                var put = kv.put("k" + i, "secret");
                var got = kv.get("k" + i);
                assertTrue(put.version() == 1 && got.found());
              }
            });
    // Each sampled key has one put and one get, and each operation takes two lines.
    var size = history.size();
    assertTrue(size > 20 && size < 140 && size % 4 == 0, size + " lines");
    assertFalse(String.join("", history).contains("secret"));
  }

  @Test
  void buildFailsIfTheHistoryFileCannotBeCreated() throws IOException {
    Files.createFile(file());
    var builder = cluster.client().recordHistory(file());
    assertThrows(UncheckedIOException.class, builder::build);
  }

  @Test
  void recordsARangeDeleteAsOneOperation() throws IOException {
    var history =
        record(kv -> {
          var put = kv.put("a", "1");
          cluster.script((node, request) ->
              request.hasWrite() && request.getWrite().getOperation().hasDeleteRange()
                  ? Reaction.IGNORE
                  : Reaction.SERVE);
          assertThrows(
              QuorateException.class,
              () -> kv.withTimeout(Duration.ofMillis(300)).deleteRange("a", "b"));
          assertEquals(1, put.version());
        });
    assertEquals(
        """
        {"type":"invoke","f":"write","key":"a","value":"1"}
        {"type":"ok","f":"write","key":"a","version":[2,1]}
        {"type":"invoke","f":"delete_range","key":null,"value":["a","b"]}
        {"type":"info","f":"delete_range","key":null}
        """,
        history);
  }
}
