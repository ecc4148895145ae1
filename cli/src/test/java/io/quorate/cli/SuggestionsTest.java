package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.text.SpellingSuggestions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SuggestionsTest {
  @Test
  void suggestsTheNameWithTheSmallestEditDistance() {
    assertEquals(
        Optional.of("put"), SpellingSuggestions.closest("pot", List.of("get", "put", "export")));
    assertEquals(
        Optional.of("step-down"),
        SpellingSuggestions.closest("stepdown", List.of("show", "step-down")));
  }

  @Test
  void suggestsNothingIfNoNameIsClose() {
    assertEquals(
        Optional.empty(), SpellingSuggestions.closest("collection", List.of("get", "put", "kv")));
    assertEquals("", SpellingSuggestions.hint("collection", List.of()));
  }
}
