package io.quorate.bench.measurement;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * CPU times (user plus system) in nanoseconds, either cumulative or over an interval. The kernel
 * counts CPU time in ticks of 10 ms.
 *
 * @param servers the CPU time of the nodes of the store being measured
 * @param client the CPU time of the process that generates the load
 * @param idleStore the CPU time of the nodes of the other store in the comparison, which is idle
 *     meanwhile
 * @param machine the CPU time of the whole machine, including interrupts
 */
public record CpuTimes(long servers, long client, long idleStore, long machine) {
  private static final long TICK_NANOS = 10_000_000;

  static CpuTimes now(List<ProcessHandle> measured, List<ProcessHandle> waiting) {
    return now(measured, waiting, ProcessHandle.current());
  }

  /** Returns the cumulative CPU times if the load comes from the process {@code generator}. */
  public static CpuTimes now(
      List<ProcessHandle> measured, List<ProcessHandle> waiting, ProcessHandle generator) {
    var client = generator.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    return new CpuTimes(of(measured), client, of(waiting), machineNanos());
  }

  public CpuTimes since(CpuTimes before) {
    return new CpuTimes(
        servers - before.servers,
        client - before.client,
        idleStore - before.idleStore,
        machine - before.machine);
  }

  /**
   * Returns the CPU time that neither the stores nor the load generator used, that is, the time of
   * kernel threads, interrupts and unrelated processes.
   */
  public long rest() {
    return machine - servers - client - idleStore;
  }

  /**
   * Returns the CPU time of the processes and their descendants, including descendants that have
   * exited.
   */
  public static long of(List<ProcessHandle> processes) {
    var nanos = 0L;
    for (var process : processes) {
      nanos += process.descendants().mapToLong(CpuTimes::nanos).sum();
      nanos += nanos(process);
      if (!process.isAlive()) {
        throw new IllegalStateException(process.pid() + " is no longer running");
      }
    }
    return nanos;
  }

  /**
   * Returns the CPU time of a process. Returns 0 if the process has exited, because the kernel then
   * adds that time to the parent's total.
   */
  private static long nanos(ProcessHandle process) {
    try {
      // Sum utime, stime, cutime and cstime, which are fields 12 to 15 after "PID (NAME)"; see
      // proc(5).
      var text = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
      return ticks(text.substring(text.lastIndexOf(')')), List.of(12, 13, 14, 15)) * TICK_NANOS;
    } catch (IOException e) {
      return 0;
    }
  }

  private static long ticks(String text, List<Integer> fields) {
    var columns = text.split("\\s+", -1);
    return fields.stream().mapToLong(field -> Long.parseLong(columns[field])).sum();
  }

  /** Returns the cumulative CPU time of the whole machine. */
  public static long machineNanos() {
    try {
      // The first line is "cpu USER NICE SYSTEM IDLE IOWAIT IRQ SOFTIRQ …". Sum all but IDLE and
      // IOWAIT.
      return ticks(Files.readString(Path.of("/proc/stat")), List.of(1, 2, 3, 6, 7)) * TICK_NANOS;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
