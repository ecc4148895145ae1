package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** docs/configuration.md ends with every key as it is. */
class ConfigurationPageTest {
  private static final String HEAD = "| key | if it is not set | meaning |\n|---|---|---|\n";

  /** When this fails, take the table from its message. */
  @Test
  void theTableOfKeysIsComplete() throws IOException {
    String page = Files.readString(Path.of("..", "docs", "configuration.md"));
    assertEquals(
        SettingCatalog.ALL.stream().map(ConfigurationPageTest::row).collect(Collectors.joining()),
        page.substring(page.indexOf(HEAD) + HEAD.length()));
  }

  private static <T> String row(Setting<T> key) {
    return "| `%s` | %s | %s |\n"
        .formatted(key.name(), fallback(key, key.fallback()), key.meaning());
  }

  private static <T> String fallback(Setting<T> key, DefaultValue<T> fallback) {
    return switch (fallback) {
      case DefaultValue.Required<T> _ -> "required";
      case DefaultValue.Constant<T>(T value) -> print(key, value);
      case DefaultValue.ByPreset<T>(T lan, T wan, T ci) ->
          lan.equals(wan) && wan.equals(ci)
              ? print(key, lan)
              : "%s; wan %s; ci %s".formatted(print(key, lan), print(key, wan), print(key, ci));
      case DefaultValue.ByRole<T>(DefaultValue<T> without, DefaultValue<T> with) ->
          fallback(key, without) + "; with a role: " + fallback(key, with);
      case DefaultValue.Derived<T> derived -> "from " + derived.how();
    };
  }

  private static <T> String print(Setting<T> key, T value) {
    String text = key.type().print().apply(value);
    return text.isEmpty() ? "nothing" : text;
  }
}
