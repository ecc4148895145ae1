package io.quorate.bench.measurement;

import java.util.List;

/** The JIT compilers that the Quorate nodes use; see {@code docs/design/009}. */
public enum JitCompilers {
  /** Only the C1 compiler is enabled, as in nodes started by {@code quorate up}. */
  FIRST,

  /**
   * Both C1 and C2 are enabled, as recommended for long-running nodes. C2 pays off only after
   * minutes of load.
   */
  BOTH;

  /**
   * Returns the JVM flags that select these compilers. Append them to the default flags that {@code
   * quorate up} uses.
   */
  public List<String> flags() {
    return switch (this) {
      case FIRST -> List.of();
      case BOTH ->
          List.of(
              "-XX:TieredStopAtLevel=4",
              "-XX:ReservedCodeCacheSize=128m",
              // Restore the JVM's default, because the lower value that `quorate up` uses favors
              // fast startup.
              "-XX:Tier3LoadFeedback=5",
              // Use the same options as in deploy/. Compact headers shrink objects, and the
              // inlining limits cut JIT work by a third without slowing the code.
              "-XX:+UseCompactObjectHeaders",
              "-XX:MaxInlineLevel=9",
              "-XX:InlineSmallCode=1500",
              "-XX:FreqInlineSize=160",
              // Start with the young generation size that the JVM would reach after half an hour
              // of full load.
              "-Xms256m",
              "-XX:NewSize=128m");
    };
  }
}
