package io.quorate.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.server.api.StartupException;
import io.quorate.server.shipping.LogReplayer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorLogTest {
  private static final long MAX_BYTES = 8 << 20;

  @TempDir private Path directory;

  private static ShippedEntry entry(long index, int bytes) {
    String data = (index + "-").repeat(bytes).substring(0, bytes);
    return ShippedEntry.newBuilder().setTerm(1).setData(ByteString.copyFromUtf8(data)).build();
  }

  /** Appends the entries from {@code first} to {@code last}, two in each batch. */
  private static void append(MirrorLog log, long first, long last, int bytes) throws IOException {
    for (long index = first; index < last; index += 2) {
      log.append(
          LogBatch.newBuilder()
              .setPreviousTerm(1)
              .setPreviousIndex(index - 1)
              .addEntries(entry(index, bytes))
              .addEntries(entry(index + 1, bytes))
              .build());
    }
  }

  private MirrorLog open(long appliedIndex) throws IOException {
    var log = new MirrorLog(directory, MAX_BYTES);
    log.open(new TermIndex(1, appliedIndex));
    return log;
  }

  private static long lastReplayed(MirrorLog log, long afterIndex) throws Exception {
    var last = new AtomicLong(afterIndex);
    log.replay(
        afterIndex,
        batch -> {
          assertTrue(batch.getPreviousIndex() <= last.get());
          last.set(LogReplayer.last(batch).index());
        });
    return last.get();
  }

  private List<Path> files() throws IOException {
    try (var files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  @Test
  void segmentNamesDoNotDependOnTheLocale() throws Exception {
    Locale original = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
    try (var log = open(0)) {
      append(log, 1, 2, 10);
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, original);
    }
    assertEquals(List.of(directory.resolve("00000000000000000001.log")), files());
  }

  @Test
  void keepsTheNewestEntriesWithinItsLimitAcrossARestart() throws Exception {
    try (var log = open(0)) {
      append(log, 1, 1200, 10_000);
    }
    try (var log = open(1000)) {
      append(log, 1201, 1210, 10_000);
      long first = log.firstIndex().orElseThrow();
      assertTrue(log.bytes() <= MAX_BYTES && log.bytes() > MAX_BYTES * 3 / 4, "" + log.bytes());
      assertEquals(Optional.empty(), log.entry(first - 1));
      for (long index = first; index <= 1210; index++) {
        assertEquals(Optional.of(entry(index, 10_000)), log.entry(index));
      }
      assertEquals(Optional.empty(), log.entry(1211));
      assertEquals(1210, lastReplayed(log, 1001));
    }
  }

  @Test
  void discardsARecordThatIsTornAtAnyByte() throws Exception {
    long intact;
    try (var log = open(0)) {
      append(log, 1, 2, 3);
      intact = Files.size(files().getFirst());
      append(log, 3, 4, 3);
    }
    Path file = files().getFirst();
    byte[] content = Files.readAllBytes(file);
    for (int length = 0; length < content.length; length++) {
      for (Path other : files()) {
        Files.delete(other);
      }
      Files.write(file, Arrays.copyOf(content, length));
      long last = length < intact ? 0 : 2;
      try (var log = open(0)) {
        assertEquals(last, lastReplayed(log, 0), "torn at " + length);
        append(log, last + 1, 6, 3);
      }
      try (var log = open(0)) {
        assertEquals(6, lastReplayed(log, 0), "torn at " + length);
      }
    }
  }

  @Test
  void endsAtADamagedRecordEvenIfLaterSegmentsAreIntact() throws Exception {
    try (var log = open(0)) {
      append(log, 1, 300, 10_000);
    }
    Path file = files().getFirst();
    byte[] content = Files.readAllBytes(file);
    content[50_000]++;
    Files.write(file, content);
    try (var log = open(0)) {
      assertEquals(4, lastReplayed(log, 0));
      assertEquals(Optional.empty(), log.entry(200));
      assertEquals(List.of(file), files());
    }
  }

  @Test
  void dropsEntriesOfAnotherHistoryOrBeforeAGap() throws Exception {
    try (var log = open(0)) {
      append(log, 1, 4, 3);
      append(log, 11, 14, 3);
      assertEquals(OptionalLong.of(11), log.firstIndex());
    }
    try (var log = new MirrorLog(directory, MAX_BYTES)) {
      log.open(new TermIndex(2, 12));
      assertEquals(OptionalLong.empty(), log.firstIndex());
    }
  }

  @Test
  void refusesASegmentOfANewerFormat() throws Exception {
    try (var log = open(0)) {
      append(log, 1, 2, 3);
    }
    Path file = files().getFirst();
    byte[] content = Files.readAllBytes(file);
    content[7] = MirrorLog.FORMAT + 1;
    Files.write(file, content);
    String message =
        String.valueOf(assertThrows(StartupException.class, () -> open(0)).getMessage());
    assertTrue(message.contains("written by a newer Quorate"), message);
  }
}
