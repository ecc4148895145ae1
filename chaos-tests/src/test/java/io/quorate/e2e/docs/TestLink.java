package io.quorate.e2e.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A link from a Markdown page to a test, whose text is {@code Class} or {@code Class#method}.
 *
 * <p>The tests belong to modules that are not on this class path, so they are read as source code,
 * which the formatter keeps in a predictable layout.
 *
 * @param method the name of a test method, or empty for the whole class
 */
record TestLink(Path source, String className, String method) {
  private static final Pattern LINK =
      Pattern.compile("\\[`(\\w+(?:Test|IT))#?(\\w*)`]\\(([^)]+\\.java)\\)");

  /** Matches the annotations and the name of a method without a result. */
  private static final Pattern METHOD = Pattern.compile("(?ms)(^  @.*?)^  [a-z ]*void (\\w+)\\(");

  private static final Pattern TEST = Pattern.compile("(?m)^  @(Parameterized|Repeated)?Test\\b");
  private static final Pattern TAG = Pattern.compile("@Tag\\(([^)]*)\\)");
  private static final Set<String> CI_TAGS = Set.of("\"integration\"", "Tier.SMOKE", "Tier.SERIAL");

  /** Returns the links in some text of a page. */
  static List<TestLink> findAll(Path page, String text) {
    return LINK.matcher(text)
        .results()
        .map(link -> new TestLink(page.resolveSibling(link.group(3)), link.group(1), link.group(2)))
        .toList();
  }

  boolean exists() {
    return source.endsWith(className + ".java")
        && Files.exists(source)
        && (method.isEmpty() || !tests().isEmpty());
  }

  /** Returns whether {@code .ci/run} runs at least one of the linked test methods. */
  boolean runsInCi() {
    String classHeader = code().split("(?m)^[a-z ]*class " + className + "\\b", 2)[0];
    return hasOnlyCiTags(classHeader)
        && tests().stream().anyMatch(test -> hasOnlyCiTags(test.group(1)));
  }

  private static boolean hasOnlyCiTags(String annotations) {
    return TAG.matcher(annotations).results().allMatch(tag -> CI_TAGS.contains(tag.group(1)));
  }

  private List<MatchResult> tests() {
    return METHOD
        .matcher(code())
        .results()
        .filter(candidate -> TEST.matcher(candidate.group(1)).find())
        .filter(test -> method.isEmpty() || test.group(2).equals(method))
        .toList();
  }

  private String code() {
    try {
      return Files.readString(source);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
