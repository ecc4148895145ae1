package io.quorate.chaos.workload;

import java.util.List;
import java.util.function.Supplier;

/**
 * The registry of all workloads. Each call returns new instances, because a workload is used for
 * one run only.
 */
public final class Workloads {
  private static final List<Supplier<Workload>> ALL =
      List.of(
          RegisterWorkload::new,
          ListAppendWorkload::new,
          CounterWorkload::plain,
          CounterWorkload::exactlyOnce,
          WriteOutcomeWorkload::new,
          BankWorkload::new,
          SessionWorkload::new,
          LockWorkload::new,
          ScanWorkload::new,
          BoundedStalenessWorkload::new);

  private Workloads() {}

  public static List<Workload> all() {
    return ALL.stream().map(Supplier::get).toList();
  }

  public static Workload named(String name) {
    return all().stream()
        .filter(workload -> workload.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown workload "
                    + name
                    + "; expected one of "
                    + all().stream().map(Workload::name).toList()));
  }
}
