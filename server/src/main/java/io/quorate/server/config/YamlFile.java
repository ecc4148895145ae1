package io.quorate.server.config;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Reads a YAML configuration file into dotted keys with line numbers, so that {@code node: {name:
 * n1}} and {@code node.name: n1} are equivalent. A list of scalars is joined with commas. Values
 * are kept as text so that error messages can quote them.
 */
final class YamlFile {
  private static final YAMLFactory YAML =
      YAMLFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          // Parse a key without a value ("name:") as null so that it can be rejected. A quoted
          // empty string ("members: ''") is still allowed.
          .enable(YAMLParser.Feature.EMPTY_STRING_AS_NULL)
          .build();

  private final Path path;
  private final YAMLParser parser;
  private final List<String> problems;
  private final Map<String, RawSettingValue> values = new LinkedHashMap<>();

  private YamlFile(Path path, YAMLParser parser, List<String> problems) {
    this.path = path;
    this.parser = parser;
    this.problems = problems;
  }

  static Map<String, RawSettingValue> read(Path path, List<String> problems) {
    try (YAMLParser parser = YAML.createParser(Files.newBufferedReader(path))) {
      YamlFile file = new YamlFile(path, parser, problems);
      file.readDocument();
      LitestreamSettings.translate(file.values, problems);
      return file.values;
    } catch (NoSuchFileException e) {
      throw unreadable(path, "no such file");
    } catch (JacksonException e) {
      throw unreadable(path, syntaxError(e));
    } catch (IOException e) {
      throw unreadable(path, "cannot be read: " + e);
    }
  }

  /**
   * Returns the exception for an unreadable configuration file. It reports only this problem,
   * because every setting in the file would otherwise be reported as missing.
   */
  private static ConfigException unreadable(Path path, String reason) {
    return new ConfigException(List.of(path + ": " + reason));
  }

  private static String syntaxError(JacksonException e) {
    // Prefer SnakeYAML's error position, because Jackson reports only the position of the last
    // valid token.
    if (e.getCause() instanceof MarkedYAMLException yaml && yaml.getProblemMark() != null) {
      String problem = yaml.getProblem();
      return "line %d: %s"
          .formatted(
              yaml.getProblemMark().getLine() + 1,
              problem.contains("(TAB)")
                  ? "tabs are not allowed in YAML; indent with spaces"
                  : "not valid YAML: " + problem);
    }
    String line = e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ";
    return line + "not valid YAML: " + e.getOriginalMessage().lines().findFirst().orElse("");
  }

  private void readDocument() throws IOException {
    JsonToken first = parser.nextToken();
    if (first == null) {
      // An empty configuration file is valid and contains no settings.
      return;
    }
    if (first != JsonToken.START_OBJECT) {
      // The text is not quoted, because the file may be a key or a token that was named by mistake.
      problems.add(currentSource() + ": expected keys and values, found text or a list");
      return;
    }
    readObject("");
    if (parser.nextToken() != null) {
      problems.add(currentSource() + ": expected one document, found a second");
    }
  }

  private void readObject(String prefix) throws IOException {
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String key = prefix + parser.currentName();
      SettingSource source = currentSource();
      switch (parser.nextToken()) {
        case START_OBJECT -> readObject(key + ".");
        case START_ARRAY -> {
          if (LitestreamSettings.isListOfObjects(key)) {
            readObjects(key);
          } else {
            put(key, readList(key), source);
          }
        }
        case VALUE_NULL -> problems.add(key + ": expected a value, found nothing (" + source + ")");
        default -> put(key, readScalar(key), source);
      }
    }
  }

  /** Reads a list of objects into keys such as {@code dbs[0].path}. */
  private void readObjects(String key) throws IOException {
    for (int i = 0; parser.nextToken() != JsonToken.END_ARRAY; i++) {
      if (parser.currentToken() == JsonToken.START_OBJECT) {
        readObject(key + "[" + i + "].");
      } else {
        problems.add(key + ": expected keys and values in each item (" + currentSource() + ")");
        parser.skipChildren();
      }
    }
  }

  private String readList(String key) throws IOException {
    List<String> items = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (parser.currentToken().isScalarValue()) {
        items.add(readScalar(key));
      } else {
        problems.add(
            key + ": expected a list of plain values, found a structure (" + currentSource() + ")");
        parser.skipChildren();
      }
    }
    return String.join(",", items);
  }

  private String readScalar(String key) throws IOException {
    if (parser.isCurrentAlias()) {
      problems.add(key + ": YAML aliases are not supported (" + currentSource() + ")");
    }
    return Objects.requireNonNull(parser.getText());
  }

  /** Adds a value. A key that appears in both nested and dotted form is reported as a duplicate. */
  private void put(String key, String text, SettingSource source) {
    RawSettingValue earlier = values.putIfAbsent(key, new RawSettingValue(key, text, source));
    if (earlier != null) {
      problems.add(key + ": given twice, at " + earlier.source() + " and " + source);
    }
  }

  private SettingSource currentSource() {
    return SettingSource.file(path, parser.currentTokenLocation().getLineNr());
  }
}
