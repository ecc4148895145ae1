package io.quorate.fuzz;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import org.junit.jupiter.api.Test;

/** Detects a change to the protocol that would keep the fuzzer from starting. */
class GrpcSeedsTest {
  @Test
  void everySeedIsARequestOfItsMethod() {
    for (var seeds : GrpcSeeds.byMethod("group").entrySet()) {
      for (var text : seeds.getValue()) {
        assertDoesNotThrow(() -> GrpcFuzzer.parseText(seeds.getKey(), text), text);
      }
    }
  }
}
