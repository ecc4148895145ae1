package io.quorate.chaos;

import java.util.Optional;

/**
 * Fails a test whose prerequisites, such as root privileges, are missing. Skipping the test instead
 * would let the build pass without that coverage.
 */
public final class Privileged {
  private Privileged() {}

  /**
   * Checks one prerequisite.
   *
   * @param feature the fault or feature under test
   * @param missing why it cannot be tested on this machine; empty if it can
   */
  public static void require(String feature, Optional<String> missing) {
    if (missing.isPresent()) {
      throw new AssertionError(
          "cannot test %s: %s; see the prerequisites in docs/development/testing.md"
              .formatted(feature, missing.get()));
    }
  }
}
