package io.quorate.server.metrics;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that every alert rule is documented and has a rule test. {@code PrometheusIT} runs those
 * tests with promtool.
 */
class AlertRulesTest {
  private static final Path ROOT = Path.of("..");

  @Test
  void everyAlertLinksToARunbookAndIsListedInTheGuide() throws IOException {
    String guide = read("docs/guides/monitoring.md");
    for (JsonNode rule : rules()) {
      String url = rule.at("/annotations/runbook_url").asText();
      assertTrue(url.startsWith("docs/runbooks/"), () -> name(rule) + " links to no runbook");
      // DocumentationLinksTest checks the target of the guide's link.
      String link = "[`%s`](%s)".formatted(name(rule), url.replace("docs/", "../"));
      assertTrue(guide.contains(link), () -> "the monitoring guide lacks " + link);
    }
  }

  @Test
  void everyAlertHasATestInWhichItFiresAndClears() throws IOException {
    var cleared = new HashSet<String>();
    for (JsonNode test : yaml("quorate.rules.test.yaml").path("tests")) {
      var firedAt = new HashMap<String, Duration>();
      for (JsonNode check : test.path("alert_rule_test")) {
        String alert = check.path("alertname").asText();
        Duration time = Duration.parse("PT" + check.path("eval_time").asText());
        if (!check.path("exp_alerts").isEmpty()) {
          firedAt.putIfAbsent(alert, time);
        } else if (time.compareTo(firedAt.getOrDefault(alert, time)) > 0) {
          cleared.add(alert);
        }
      }
    }
    for (JsonNode rule : rules()) {
      assertTrue(cleared.contains(name(rule)), () -> name(rule) + " never fires and then clears");
    }
  }

  @Test
  void rulesUseOnlyMetricsThatExist() throws IOException {
    // ReferenceDocsTest checks that this page lists exactly the metrics that a node exports.
    String reference = read("docs/reference/metrics.md");
    for (JsonNode rule : rules()) {
      Pattern.compile("quorate_\\w+")
          .matcher(rule.path("expr").asText())
          .results()
          .forEach(it -> assertTrue(reference.contains("| `" + it.group() + "` |"), it::group));
    }
  }

  private static List<JsonNode> rules() throws IOException {
    List<JsonNode> rules = yaml("quorate.rules.yaml").findParents("alert");
    assertFalse(rules.isEmpty());
    return rules;
  }

  private static String name(JsonNode rule) {
    return rule.path("alert").asText();
  }

  private static JsonNode yaml(String file) throws IOException {
    return new YAMLMapper().readTree(read("deploy/prometheus/" + file));
  }

  private static String read(String path) throws IOException {
    return Files.readString(ROOT.resolve(path));
  }
}
