package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the test suites that Debian ships with the Python libraries etcd3gw and tooz. No test is
 * excluded for an administrative call, because the suites only read the status and the member list.
 */
class EtcdClientSuitesIT {
  /** Omits two tests of etcd3gw that sleep, and assume that a watch has started by then. */
  private static final String SHORT_ETCD3GW = "not test_watch_key and not test_watch_prefix";

  /** Selects tests of tooz's groups and locks that do not depend on timing. */
  private static final String SHORT_TOOZ =
      "test_get_members or test_update_capabilities or test_get_lock_multiple_coords";

  /**
   * Fails with the gRPC driver on any server: python-etcd3 cannot wait for a lock with tenacity 8.
   */
  private static final String BROKEN_TEST = "test_get_lock_concurrency_locking_same_lock";

  private enum Suite {
    ETCD3GW("etcd3gw.tests.test_etcd3gw", 22, SHORT_ETCD3GW, 20),
    TOOZ_GRPC("tooz.tests.test_coordination", 49, SHORT_TOOZ, 4),
    TOOZ_GATEWAY("tooz.tests.test_coordination", 52, SHORT_TOOZ, 4);

    final String module;

    /** How many untimed tests pass against etcd. tooz skips features that a driver lacks. */
    final int passes;

    /** The pytest expression that selects the tests of the short form. */
    final String shortFilter;

    final int shortPasses;

    Suite(String module, int passes, String shortFilter, int shortPasses) {
      this.module = module;
      this.passes = passes;
      this.shortFilter = shortFilter;
      this.shortPasses = shortPasses;
    }
  }

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path directory;

  /** Uses one node, because these clients do not retry after a leader change. */
  @Test
  void theFastTestsPass() throws Exception {
    ClusterNode node = clusters.start(EtcdCluster.named("etcd-suites").nodes(1)).node(1);
    run(node.etcd(), suite -> suite.shortFilter)
        .forEach((suite, output) -> {
          assertEquals(Set.of(), tests(output, "failed"), output);
          assertEquals(suite.shortPasses, tests(output, "passed").size(), output);
        });
  }

  @Test
  @Tag(Tier.ETCD)
  void aFollowerPassesEveryTestThatEtcdPasses() throws Exception {
    Map<Suite, String> reference;
    try (var etcd = RealEtcd.start(directory)) {
      reference = run(etcd.address(), _ -> "test_");
    }
    ClusterNode node =
        clusters
            .start(Cluster.named("etcd-suites").set("etcd.enabled", "true"))
            .followers()
            .getFirst();
    Map<Suite, String> actual = run(node.etcd(), _ -> "test_");
    reference.forEach((suite, etcdOutput) -> {
      String output = actual.getOrDefault(suite, "");
      Set<String> expected = tests(etcdOutput, "passed");
      Set<String> passed = tests(output, "passed");
      TestLog.line(
          "%s: etcd passes %d tests, and Quorate %d", suite, expected.size(), passed.size());
      assertTrue(expected.size() >= suite.passes, etcdOutput);
      expected.removeAll(passed);
      assertEquals(Set.of(), expected, output);
    });
  }

  /** Runs the suites concurrently, because they mostly sleep, and returns their output. */
  private Map<Suite, String> run(String address, Function<Suite, String> filters) throws Exception {
    String root = Program.installed("debian/etcd-suites");
    String script = Path.of("src/test/python/run_etcd_suite.py").toAbsolutePath().toString();
    var programs = new EnumMap<Suite, Program>(Suite.class);
    try {
      for (Suite suite : Suite.values()) {
        String filter = "(" + filters.apply(suite) + ")";
        String url =
            suite == Suite.TOOZ_GRPC
                ? "etcd3://" + address
                : "etcd3+http://" + address + "?api_version=v3";
        programs.put(
            suite,
            new Program(
                directory,
                Map.of("LD_LIBRARY_PATH", Program.libraryPath(root), "TOOZ_TEST_URL", url),
                List.of(
                    root + "/usr/bin/python3",
                    "-I",
                    script,
                    address,
                    suite.module,
                    "-k",
                    suite == Suite.TOOZ_GRPC ? filter + " and not " + BROKEN_TEST : filter)));
      }
      var outputs = new EnumMap<Suite, String>(Suite.class);
      for (var entry : programs.entrySet()) {
        outputs.put(entry.getKey(), entry.getValue().awaitSuccess());
      }
      return outputs;
    } finally {
      programs.values().forEach(Program::close);
    }
  }

  private static Set<String> tests(String output, String outcome) {
    String prefix = "OUTCOME " + outcome + " ";
    return output
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
