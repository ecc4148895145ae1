package io.quorate.bench.turns;

import java.util.List;

/** Which of the JVM's two compilers the nodes of Quorate use: see {@code docs/design/009}. */
public enum Compilers {
  /** As {@code quorate up} starts them. */
  FIRST,

  /** As a node that runs for days wants it; it takes minutes of load until it pays. */
  BOTH;

  /** Of the JVM, after those of {@code quorate up}. */
  public List<String> flags() {
    return switch (this) {
      case FIRST -> List.of();
      case BOTH ->
          List.of(
              "-XX:TieredStopAtLevel=4",
              "-XX:ReservedCodeCacheSize=128m",
              "-XX:Tier3LoadFeedback=5", // the JVM's own; what is less is for a quick start
              // As in deploy/: smaller objects, a third less to compile, and code as fast.
              "-XX:+UseCompactObjectHeaders",
              "-XX:MaxInlineLevel=9",
              "-XX:InlineSmallCode=1500",
              "-XX:FreqInlineSize=160",
              // What the JVM gives the young generation by itself after half an hour of full load.
              "-Xms256m",
              "-XX:NewSize=128m");
    };
  }
}
