package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RenamedSettingsTest {
  @TempDir Path directory;

  @Test
  void everyFormerNameMapsToAnExistingKey() {
    List<String> keys = SettingCatalog.ALL.stream().map(Setting::name).toList();
    RenamedSettings.CURRENT_NAMES.forEach(
        (former, current) -> {
          assertFalse(keys.contains(former), former);
          assertTrue(keys.contains(current), current);
          assertEquals(former, RenamedSettings.formerName(current));
        });
  }

  @Test
  void acceptsAFormerNameInEverySource() throws IOException {
    assertAccepted("--set backup.keep", resolve(null, Map.of(), Map.of("backup.keep", "3")));
    assertAccepted(
        "QUORATE_BACKUP_KEEP", resolve(null, Map.of("QUORATE_BACKUP_KEEP", "3"), Map.of()));
    Path file = Files.writeString(directory.resolve("n1.yaml"), "backup: {keep: 3}");
    assertAccepted(file + ":1", resolve(file, Map.of(), Map.of()));
    Path saved = Files.writeString(directory.resolve("configured.yaml"), "backup.keep: 3");
    assertAccepted(saved + ":1", resolve(null, Map.of(), Map.of()));
  }

  @Test
  void acceptsBothNamesWithTheSameValue() {
    assertAccepted(
        "--set backup.keep",
        resolve(null, Map.of(), Map.of("backup.keep", "3", "backup.retention", "3")));
  }

  @Test
  void rejectsBothNamesWithDifferentValues() {
    Map<String, String> flags = Map.of("backup.keep", "3", "backup.retention", "4");
    String message =
        assertThrows(ConfigException.class, () -> resolve(null, Map.of(), flags)).toString();
    assertTrue(message.contains("have different values; remove backup.keep"), message);
  }

  @Test
  void aFormerNameHasThePrecedenceOfItsSource() {
    assertAccepted(
        "--set backup.keep",
        resolve(null, Map.of("QUORATE_BACKUP_RETENTION", "4"), Map.of("backup.keep", "3")));
  }

  private static void assertAccepted(String source, ResolvedSettings settings) {
    assertEquals(3, settings.get(SettingCatalog.BACKUP_RETENTION));
    assertEquals(
        List.of("backup.keep (" + source + ") has been renamed to backup.retention"),
        settings.warnings());
  }

  private ResolvedSettings resolve(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags) {
    Map<String, String> all = new HashMap<>(flags);
    all.put("node.name", "n1");
    all.put("node.data_dir", directory.toString());
    return SettingResolver.resolve(new ConfigSources(file, environment, all));
  }
}
