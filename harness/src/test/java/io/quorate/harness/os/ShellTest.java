package io.quorate.harness.os;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.HarnessException;
import org.junit.jupiter.api.Test;

class ShellTest {
  @Test
  void passesInputAndReturnsOutput() {
    assertEquals("a b", Shell.runWithInput("a b\n", "cat"));
  }

  @Test
  void aFailureIncludesTheErrorOutput() {
    var e = assertThrows(HarnessException.class, () -> Shell.script("echo $((6 * 7)) >&2; exit 1"));
    assertTrue(e.getMessage().endsWith("failed: 42"), e.getMessage());
  }

  @Test
  void scriptsSearchTheSystemDirectories() {
    assertTrue(Shell.script("echo $PATH").contains("/usr/sbin"));
  }

  @Test
  void aMissingProgramDoesNotWork() {
    assertTrue(Shell.tool("no-such-program").isEmpty());
    assertFalse(Shell.works("no-such-program"));
  }
}
