package io.quorate.server.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The libraries that the embedded node and the test kit leave out. A node checks for one before it
 * uses it, because a {@link NoClassDefFoundError} would halt the node.
 */
public final class OptionalLibrary {
  public static final OptionalLibrary S3 =
      new OptionalLibrary(
          Map.of(
              "software.amazon.awssdk:s3", "software/amazon/awssdk/services/s3/S3Client",
              "software.amazon.awssdk:apache5-client",
                  "software/amazon/awssdk/http/apache5/Apache5HttpClient"));

  static final OptionalLibrary TRACING =
      new OptionalLibrary(
          Map.of(
              "io.opentelemetry:opentelemetry-exporter-otlp",
              "io/opentelemetry/exporter/otlp/http/trace/OtlpHttpSpanExporter"));

  /** One class of each Maven artifact. */
  private final Map<String, String> classes;

  private OptionalLibrary(Map<String, String> classes) {
    this.classes = classes;
  }

  /** Returns a message that starts with "requires" and names the missing artifacts, if any. */
  public Optional<String> problem() {
    List<String> missing =
        classes.entrySet().stream()
            .filter(each -> getClass().getResource("/" + each.getValue() + ".class") == null)
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of("requires " + String.join(" and ", missing) + " on the class path");
  }
}
