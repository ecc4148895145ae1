package io.quorate.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;

/** Collects the licenses that the SBOM names, and the license and notice files in the jars. */
final class ThirdPartyLicenses {
  private static final Pattern NOTICE_FILE =
      Pattern.compile("(?i)(.*/)?(license|notice|copying)[^/]*(?<!\\.class)|META-INF/licenses?/.+");
  private static final String RULE = "=".repeat(79);

  private final List<String> index = new ArrayList<>();

  /** The sources of each distinct text. Many libraries have the same one. */
  private final Map<String, List<String>> texts = new LinkedHashMap<>();

  private ThirdPartyLicenses() {}

  /**
   * Returns the contents of {@code THIRD-PARTY.txt}.
   *
   * @throws IOException if a library declares no license
   */
  static String of(JsonNode sbom, List<Path> jars) throws IOException {
    var licenses = new ThirdPartyLicenses();
    for (var component : sbom.path("components")) {
      if (!component.path("group").asText().equals("io.quorate")) licenses.add(component);
    }
    for (var jar : jars) licenses.addNotices(jar);
    return licenses.render();
  }

  private void add(JsonNode component) throws IOException {
    var name = component.path("purl").asText().replaceAll("^pkg:\\w+/|\\?.*", "");
    var names = new ArrayList<String>();
    for (var entry : component.path("licenses")) {
      var license = entry.path("license");
      names.add(
          license
              .path("id")
              .asText(license.path("name").asText(entry.path("expression").asText())));
      var text = license.path("text").path("content");
      if (text.isTextual()) addText(Base64.getDecoder().decode(text.asText()), names.getLast());
    }
    if (names.isEmpty()) throw new IOException(name + " declares no license");
    index.add(name + ": " + String.join(", ", names));
  }

  private void addNotices(Path jar) throws IOException {
    try (var zip = new ZipFile(jar.toFile())) {
      for (var entry : zip.stream().toList()) {
        if (!entry.isDirectory() && NOTICE_FILE.matcher(entry.getName()).matches()) {
          try (var text = zip.getInputStream(entry)) {
            addText(text.readAllBytes(), jar.getFileName() + ": " + entry.getName());
          }
        }
      }
    }
  }

  private void addText(byte[] text, String source) {
    var sources = texts.computeIfAbsent(new String(text, UTF_8).strip(), _ -> new ArrayList<>());
    if (!sources.contains(source)) sources.add(source);
  }

  private String render() {
    var lines = new ArrayList<String>();
    lines.add("Quorate includes the following software. The licenses of the Java runtime are in");
    lines.add("lib/quorate/runtime/legal. The other license texts and notices follow this list.\n");
    index.stream().sorted().forEach(lines::add);
    texts.forEach((text, sources) ->
        lines.addAll(List.of("", RULE, String.join("\n", sources), RULE, "", text)));
    return String.join("\n", lines) + "\n";
  }
}
