package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that the table at the end of docs/configuration.md matches {@link SettingCatalog}. */
class ConfigurationPageTest {
  private static final String TABLE_HEADER = "| Key | Default | Description |\n|---|---|---|\n";

  /** If this test fails, copy the expected table from the failure message into the page. */
  @Test
  void theTableOfKeysIsComplete() throws IOException {
    String page = Files.readString(Path.of("..", "docs", "configuration.md"));
    assertEquals(
        SettingCatalog.ALL.stream().map(ConfigurationPageTest::row).collect(Collectors.joining()),
        page.substring(page.indexOf(TABLE_HEADER) + TABLE_HEADER.length()));
  }

  private static <T> String row(Setting<T> key) {
    return "| `%s` | %s | %s |\n"
        .formatted(key.name(), formatDefault(key, key.defaultValue()), key.description());
  }

  private static <T> String formatDefault(Setting<T> key, DefaultValue<T> defaultValue) {
    return switch (defaultValue) {
      case DefaultValue.Required<T> _ -> "required";
      case DefaultValue.Constant<T>(T value) -> print(key, value);
      case DefaultValue.ByPreset<T>(T lan, T wan, T ci) ->
          lan.equals(wan) && wan.equals(ci)
              ? print(key, lan)
              : "%s; wan %s; ci %s".formatted(print(key, lan), print(key, wan), print(key, ci));
      case DefaultValue.ByRole<T>(DefaultValue<T> without, DefaultValue<T> with) ->
          formatDefault(key, without) + "; with a role: " + formatDefault(key, with);
      case DefaultValue.Derived<T> derived -> "from " + derived.description();
    };
  }

  private static <T> String print(Setting<T> key, T value) {
    String text = key.type().print().apply(value);
    return text.isEmpty() ? "nothing" : text;
  }
}
