package io.quorate.cli.debug;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.json.Json;
import io.quorate.server.logging.Redactor;
import java.io.IOException;
import java.io.StringWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A file in a debug bundle, or the reason why it could not be collected.
 *
 * @param text the file's content, or the error message
 */
record BundleItem(String file, boolean collected, String text) {
  /** Collects a file. A failure becomes part of the result, so that it affects no other file. */
  static BundleItem collect(String file, Callable<String> content) {
    try {
      return new BundleItem(file, true, content.call());
    } catch (JsonProcessingException e) {
      return failed(file, "the response is not JSON");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return failed(file, "the command was interrupted");
    } catch (Exception e) {
      return failed(file, e.getMessage() == null ? e.toString() : e.getMessage());
    }
  }

  static BundleItem failed(String file, String error) {
    return new BundleItem(file, false, Redactor.redact(error));
  }

  BundleItem in(String directory) {
    return new BundleItem(directory + "/" + file, collected, text);
  }

  /** Redacts each line of a text. */
  static String redactLines(String text) {
    return text.lines().map(line -> Redactor.redact(line) + "\n").collect(Collectors.joining());
  }

  /** Redacts each string in a JSON document, and indents the document. */
  static String redactJson(String json) throws IOException {
    return indent(redactStrings(Json.parse(json)));
  }

  static String indent(@Nullable Object json) throws IOException {
    var text = new StringWriter();
    try (var generator = Json.FACTORY.createGenerator(text)) {
      Json.write(generator.useDefaultPrettyPrinter(), json);
    }
    return text + "\n";
  }

  private static @Nullable Object redactStrings(@Nullable Object json) {
    if (json instanceof Map<?, ?> fields) {
      var redacted = new LinkedHashMap<String, @Nullable Object>();
      fields.forEach((name, value) -> redacted.put(String.valueOf(name), redactStrings(value)));
      return redacted;
    }
    if (json instanceof List<?> elements) {
      return elements.stream().map(BundleItem::redactStrings).toList();
    }
    return json instanceof String text ? Redactor.redact(text) : json;
  }
}
