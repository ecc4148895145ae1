package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  @Test
  void withoutABudgetThePresetDeterminesTheSizes() {
    NodeConfig config = load(withHeap(256), Map.of());
    assertEquals(Optional.empty(), config.memory());
    assertEquals(64 * MIB, config.get(StorageSettings.MEMTABLE));
    assertEquals(64 * MIB, config.get(StorageSettings.BLOCK_CACHE));
    assertEquals(40 * MIB, config.get(StorageSettings.RECORD_CACHE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lan", "wan", "ci"})
  void theDefaultSharesFitEveryBudget(String preset) {
    for (long mib = 512; mib <= 1 << 20; mib += mib / 3) {
      NodeConfig config = load(inContainer(mib), Map.of("preset", preset));
      MemoryBudget budget = config.memory().orElseThrow();
      assertEquals(mib * MIB, budget.totalBytes());
      assertTrue(budget.assignedBytes() <= budget.usableBytes(), budget::toString);
      assertTrue(config.logCacheBytes() <= budget.heapBytes() / 8, budget::toString);
      assertTrue(config.get(StorageSettings.LOG_SEGMENT_SIZE) >= 4 * MIB, budget::toString);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "600, 16384, 600MiB, container limit",
    "8192, 8192, 2GiB, share of the machine",
    "65536, 65536, 4GiB, share of the machine",
    "1024, 1024, 512MiB, share of the machine",
    "400, 400, 400MiB, share of the machine"
  })
  void theDefaultIsTheContainerLimitOrAShareOfTheMachine(
      long availableMib, long machineMib, String budget, String source) {
    RawSettingValue value = ProcessMemory.defaultBudget(availableMib * MIB, machineMib * MIB);
    assertEquals(budget, value.text());
    assertEquals(source, value.source().text());
  }

  @Test
  void explicitSettingsOverrideTheContainerLimitAndTheirShare() {
    NodeConfig config =
        load(inContainer(4096), Map.of("memory.budget", "1GiB", "state.block_cache", "128MiB"));
    assertEquals(
        new MemoryBudget(1024 * MIB, 288 * MIB, 32 * MIB, 128 * MIB, 24 * MIB, 128 * MIB),
        config.memory().orElseThrow());
  }

  @Test
  void aContainerLimitBelowTheMinimumIsRejected() {
    assertRejected(
        inContainer(256), Map.of(), "limit is 256MiB", "at least 512MiB", "raise the limit");
  }

  @ParameterizedTest
  @CsvSource({
    "2GB, expected an integer with a binary unit",
    "1.5GiB, expected an integer with a binary unit",
    "2048, expected an integer with a binary unit",
    "256MiB, at least 512MiB",
    "2TiB, at most 1TiB"
  })
  void anInvalidBudgetIsReportedWithItsCause(String budget, String cause) {
    assertRejected(withHeap(256), Map.of("memory.budget", budget), cause, budget);
  }

  @Test
  void aBudgetAboveTheContainerLimitIsRejected() {
    assertRejected(
        inContainer(1024),
        Map.of("memory.budget", "2GiB"),
        "memory limit of 1GiB",
        "Lower the budget or raise the limit",
        "found 2GiB");
    assertTrue(load(inContainer(1024), Map.of("memory.budget", "1GiB")).memory().isPresent());
  }

  @Test
  void sizesThatExceedTheBudgetAreRejected() {
    assertRejected(
        inContainer(512),
        Map.of("state.block_cache", "256MiB"),
        "memory.budget: too small",
        "state.block_cache 256MiB");
    assertRejected(withHeap(1024), Map.of("memory.budget", "1GiB"), "heap of 1GiB", "-Xmx288m");
    assertRejected(
        inContainer(512), Map.of("raft.log_segment_size", "64MiB"), "an eighth of the heap");
  }

  @Test
  void heapSharesShrinkOnlyBelowTheHeapOfALocalNode() {
    assertEquals(32 * MIB, HeapShare.WATCH_PAGES.bytes(4096 * MIB));
    assertEquals(32 * MIB, HeapShare.WATCH_PAGES.bytes(224 * MIB));
    assertEquals(16 * MIB, HeapShare.WATCH_PAGES.bytes(160 * MIB));
    assertEquals(8 * MIB, HeapShare.WATCH_PAGES.bytes(64 * MIB));
  }

  private static void assertRejected(
      ProcessMemory process, Map<String, String> settings, String... parts) {
    String error = assertThrows(ConfigException.class, () -> load(process, settings)).toString();
    for (String part : parts) {
      assertTrue(error.contains(part), error);
    }
  }

  private static ProcessMemory inContainer(long mib) {
    return new ProcessMemory(
        Optional.of(ProcessMemory.defaultBudget(mib * MIB, Long.MAX_VALUE)),
        Optional.empty(),
        0,
        () -> OptionalLong.of(mib * MIB));
  }

  private static ProcessMemory withHeap(long mib) {
    return new ProcessMemory(
        Optional.empty(), Optional.of(() -> mib * MIB), 0, OptionalLong::empty);
  }

  private static NodeConfig load(ProcessMemory process, Map<String, String> settings) {
    var all = new HashMap<>(settings);
    all.put("node.name", "n1");
    all.put("node.data_dir", "no-such-directory");
    all.put("members", "n1=127.0.0.1:7400");
    return NodeConfig.load(null, Map.of(), all, process);
  }
}
