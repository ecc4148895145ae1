package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.text.Suggestions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SuggestionsTest {
  @Test
  void suggestsTheNameWithTheSmallestEditDistance() {
    assertEquals(Optional.of("put"), Suggestions.closest("pot", List.of("get", "put", "export")));
    assertEquals(
        Optional.of("step-down"), Suggestions.closest("stepdown", List.of("show", "step-down")));
  }

  @Test
  void suggestsNothingIfNoNameIsClose() {
    assertEquals(Optional.empty(), Suggestions.closest("collection", List.of("get", "put", "kv")));
    assertEquals("", Suggestions.hint("collection", List.of()));
  }
}
