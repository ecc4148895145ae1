package io.quorate.bench.regions;

import io.quorate.harness.local.NodeJvmOptions;

/** Prints the JVM options that {@code quorate up} gives its nodes, separated by spaces. */
public final class PrintNodeOptions {
  private PrintNodeOptions() {}

  public static void main(String[] arguments) {
    System.out.println(String.join(" ", NodeJvmOptions.options()));
  }
}
