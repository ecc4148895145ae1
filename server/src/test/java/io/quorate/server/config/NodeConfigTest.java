package io.quorate.server.config;

import static io.quorate.server.config.TestConfigs.assertSameValues;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class NodeConfigTest {
  private static final Map<String, String> NO_ENVIRONMENT = Map.of();

  @TempDir Path directory;

  @Test
  void requiresOnlyANameAndADataDirectory() {
    NodeConfig config = NodeConfig.load(null, NO_ENVIRONMENT, minimal());
    assertEquals("quorate", config.cluster());
    assertEquals("127.0.0.1:7400", config.grpcAddress());
    assertEquals("127.0.0.1:7401", config.raftAddress());
    assertEquals("127.0.0.1:7402", config.httpAddress());
    assertEquals(List.of(), config.members());
    assertEquals(Duration.ofMillis(150), config.get(ElectionSettings.TIMEOUT_MIN));
    assertEquals(Duration.ofMillis(300), config.get(ElectionSettings.TIMEOUT_MAX));
    assertEquals(Duration.ofMillis(50), config.raftHeartbeatInterval());
  }

  @Test
  void doesNotClaimThatARestartChangesTheReplicationMode() throws IOException {
    var primary = with("replication.role", "primary");
    var running = NodeConfig.load(write("replication.mode: async"), NO_ENVIRONMENT, primary);
    var next = NodeConfig.load(write("replication.mode: sync"), NO_ENVIRONMENT, primary);
    assertEquals(List.of(), running.pendingRestart(next));
  }

  @Test
  void aPromotedMirrorReportsWhatARestartWouldLoad() throws IOException {
    String node = "node.name: m1\nnode.data_dir: " + directory.resolve("data");
    Path file = write(node + "\nmirror.upstreams: [\"127.0.0.1:7500\"]");
    var running = NodeConfig.load(file, NO_ENVIRONMENT, Map.of()).asPromotedMirror();
    assertEquals(List.of(), running.pendingRestart(running.reload()));

    Files.writeString(file, node + "-mistyped");
    assertTrue(running.pendingRestart(running.reload()).contains("node.data_dir"));
  }

  @Test
  void flagBeatsEnvironmentBeatsFileBeatsPreset() throws IOException {
    Path file = write("preset: wan\nraft:\n  election_timeout_min: 400ms\n");
    Map<String, String> environment = Map.of("QUORATE_RAFT_ELECTION_TIMEOUT_MIN", "500ms");
    String key = "raft.election_timeout_min";
    Map<String, String> quiet = with("raft.heartbeat_interval", "50ms");
    Map<String, String> flag = new HashMap<>(quiet);
    flag.put(key, "600ms");

    assertEquals(
        Duration.ofMillis(600),
        NodeConfig.load(file, environment, flag).get(ElectionSettings.TIMEOUT_MIN));
    assertEquals(
        Duration.ofMillis(500),
        NodeConfig.load(file, environment, quiet).get(ElectionSettings.TIMEOUT_MIN));
    assertEquals(
        Duration.ofMillis(400),
        NodeConfig.load(file, NO_ENVIRONMENT, quiet).get(ElectionSettings.TIMEOUT_MIN));
    assertEquals(
        Duration.ofSeconds(1),
        NodeConfig.load(write("preset: wan\n"), NO_ENVIRONMENT, minimal())
            .get(ElectionSettings.TIMEOUT_MIN));
  }

  @Test
  void explicitElectionTimeoutsAreFixedUnlessTheLimitIsExplicitToo() {
    assertEquals(
        Duration.ofSeconds(2),
        NodeConfig.load(null, NO_ENVIRONMENT, minimal()).electionTimeoutLimit());
    var settings = new HashMap<>(with("raft.election_timeout_min", "200ms"));
    assertEquals(
        Duration.ofMillis(300),
        NodeConfig.load(null, NO_ENVIRONMENT, settings).electionTimeoutLimit());
    settings.put("raft.election_timeout_limit", "3s");
    assertEquals(
        Duration.ofSeconds(3),
        NodeConfig.load(null, NO_ENVIRONMENT, settings).electionTimeoutLimit());
  }

  @Test
  void everyKeyHasItsOwnVariable() {
    assertEquals(
        SettingCatalog.ALL.size(),
        SettingCatalog.ALL.stream().map(Setting::environmentName).distinct().count(),
        "two keys share a variable");
    assertEquals("QUORATE_NODE_DATA_DIR", NodeSettings.DATA_DIR.environmentName());
    assertTrue(
        SettingCatalog.ALL.stream()
            .noneMatch(key -> EnvironmentSettings.NOT_SETTINGS.contains(key.environmentName())));
  }

  @Test
  void everyValueReadsBackAsItIsPrinted() {
    for (String preset : List.of("lan", "wan", "ci")) {
      ResolvedSettings settings =
          SettingResolver.resolve(new ConfigSources(null, NO_ENVIRONMENT, with("preset", preset)));
      Map<String, String> printed =
          SettingCatalog.ALL.stream().collect(Collectors.toMap(Setting::name, settings::print));
      ResolvedSettings reread =
          SettingResolver.resolve(new ConfigSources(null, NO_ENVIRONMENT, printed));
      for (Setting<?> key : SettingCatalog.ALL) {
        assertEquals(settings.get(key), reread.get(key), key.name());
      }
    }
  }

  @Test
  void variablesOfOtherProductsDoNotMakeAVoterAPrimary() {
    Map<String, String> theirs = Map.of("REPLICATION_ROLE", "master", "REPLICATION_LOG_SIZE", "5");
    NodeConfig config = NodeConfig.load(null, theirs, with("members", "n1=127.0.0.1:7400"));
    assertEquals(ReplicationMode.CONSENSUS, config.get(ReplicationSettings.MODE));
  }

  @Test
  void nestedAndDottedKeysAreTheSame() throws IOException {
    NodeConfig nested =
        NodeConfig.load(write("node: {name: n1, data_dir: /d}\n"), NO_ENVIRONMENT, Map.of());
    NodeConfig dotted =
        NodeConfig.load(write("node.name: n1\nnode.data_dir: /d\n"), NO_ENVIRONMENT, Map.of());
    assertSameValues(nested, dotted);
  }

  @Test
  void acceptsMembersAsAListOrCommaSeparated() throws IOException {
    Path file = write("members:\n  - n1=127.0.0.1:7400\n  - n2=[::1]:7410\n");
    List<InitialMember> fromFile = NodeConfig.load(file, NO_ENVIRONMENT, minimal()).members();
    assertEquals(
        List.of(new InitialMember("n1", "127.0.0.1", 7400), new InitialMember("n2", "::1", 7410)),
        fromFile);
    assertEquals(
        fromFile,
        NodeConfig.load(
                null, Map.of("QUORATE_MEMBERS", "n1=127.0.0.1:7400, n2=[::1]:7410"), minimal())
            .members());
    assertEquals("[::1]:7410", fromFile.get(1).address());
  }

  @Test
  void reportsAnUnknownKeyWithItsSourceAndASuggestion() throws IOException {
    Path file = write("node:\n  name: n1\n  datadir: /d\n");
    List<String> problems = problems(file, NO_ENVIRONMENT, with("election_timeout_min", "1s"));
    assertProblem(
        problems, "node.datadir: unknown key; did you mean node.data_dir? (" + file + ":3)");
    assertProblem(
        problems,
        "election_timeout_min: unknown key; did you mean raft.election_timeout_min? (--set"
            + " election_timeout_min)");
  }

  @Test
  void reportsAnUnknownVariableWithASuggestion() {
    assertProblem(
        problems(null, Map.of("QUORATE_NODE_DATADIR", "/d"), minimal()),
        "QUORATE_NODE_DATADIR: unknown environment variable; did you mean QUORATE_NODE_DATA_DIR?");
  }

  @Test
  void ignoresVariablesThatAreNotSettings() {
    Map<String, String> environment =
        Map.of(
            "QUORATE_ENDPOINTS", "127.0.0.1:7400",
            "QUORATE_REGION", "eu-west-1",
            "QUORATE_JVM_OPTS", "-Xmx1g",
            "QUORATE_SERVICE_HOST", "10.0.0.1",
            "QUORATE_PORT", "tcp://10.0.0.1:7400",
            "QUORATE_N1_PORT_7400_TCP_ADDR", "10.0.0.1",
            "QUORATER", "unrelated");
    assertEquals("n1", NodeConfig.load(null, environment, minimal()).nodeName());
  }

  @Test
  void everyNumericSettingRejectsExtremeValues() {
    var numeric =
        SettingCatalog.ALL.stream()
            .filter(key -> key.type().expected().matches("(an integer|a size|a duration|0,) .*"))
            .toList();
    assertTrue(numeric.size() > 50, numeric::toString);
    var extremes =
        List.of(
            "-1",
            "-1ms",
            "9223372036854775807",
            "18446744073709551617",
            "16777217TiB",
            "106751991168d",
            "999999999999999999d");
    for (Setting<?> key : numeric) {
      for (String value : extremes) {
        List<String> problems = problems(null, NO_ENVIRONMENT, with(key.name(), value));
        assertTrue(problems.getFirst().startsWith(key.name() + ": expected "), problems::toString);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "raft.election_timeout_min | 150    | a duration from 50ms to 5m",
        "raft.election_timeout_min | 1ms    | a duration from 50ms to 5m",
        "limits.value_bytes        | 2MiB   | a size from 1B to 1536KiB",
        "limits.value_bytes        | 1MB    | units B, KiB, MiB, GiB, TiB",
        "raft.log_segment_size     | 256MiB | a size from 4MiB to 128MiB",
        "raft.log_retention_bytes  | 99999999999999TiB | a size from 8MiB",
        "listen.base_port          | 70000  | an integer from 1 to 65533",
        "listen.grpc_port          | http   | an integer from 1 to 65535",
        "insecure                  | yes    | true or false",
        "preset                    | LAN    | one of lan, wan, ci",
        "node.role                 | leader | one of voter, learner",
        "node.name                 | a b    | a name of 1 to 63",
        "listen.host               | h:7400 | or an IP address, without port",
        "advertise_host            | my_host | a host name of letters, digits, '-' and '.'",
        "members                   | n1=my_host:7400 | hosts of letters, digits, '-' and '.'",
        "members                   | n1     | name=host:grpc_port",
        "members                   | n1=::1:7400 | name=host:grpc_port",
      })
  void reportsTheExpectedAndActualValue(String key, String value, String expected) {
    List<String> problems = problems(null, NO_ENVIRONMENT, with(key, value));
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(problems.getFirst().startsWith(key + ": expected "), problems.getFirst());
    assertTrue(problems.getFirst().contains(expected), problems.getFirst());
    assertTrue(
        problems.getFirst().endsWith("found \"" + value + "\" (--set " + key + ")"),
        problems.getFirst());
  }

  @Test
  void reportsAllProblemsTogether() throws IOException {
    Path file = write("preset: fast\nlisten:\n  base_port: x\n  host: 0.0.0.0\nsurprise: 1\n");
    List<String> problems = problems(file, NO_ENVIRONMENT, Map.of());
    assertProblem(problems, "surprise: unknown key");
    assertProblem(
        problems, "preset: expected one of lan, wan, ci, found \"fast\" (" + file + ":1)");
    assertProblem(
        problems,
        "listen.base_port: expected an integer from 1 to 65533, found \"x\" (" + file + ":3)");
    assertProblem(
        problems,
        "node.name: required but not set; set it in the file, as QUORATE_NODE_NAME or with"
            + " --set");
    assertProblem(problems, "node.data_dir: required");
    assertProblem(problems, "listen.host: other machines can reach this address");
    assertProblem(problems, "advertise_host: a wildcard address cannot be connected to");
    assertEquals(7, problems.size(), String.join("\n", problems));
  }

  @Test
  void aReachableAddressNeedsInsecure() {
    Map<String, String> open = with("listen.host", "10.0.0.1");
    assertProblem(problems(null, NO_ENVIRONMENT, open), "TLS is not configured");
    assertEquals(
        "10.0.0.1:7400",
        NodeConfig.load(null, Map.of("QUORATE_INSECURE", "true"), open).grpcAddress());
    for (String loopback : List.of("localhost", "127.3.2.1", "::1")) {
      NodeConfig.load(null, NO_ENVIRONMENT, with("listen.host", loopback));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "raft.election_timeout_max   | 150ms  | must be above raft.election_timeout_min 150ms",
        "raft.election_timeout_limit | 200ms  | must be at least raft.election_timeout_max 300ms",
        "raft.heartbeat_interval     | 75ms   | must be below half of raft.election_timeout_min"
            + " 150ms",
        "state.flush_bytes           | 1GiB   | must be at most raft.log_retention_bytes 512MiB",
        "listen.http_port            | 7401   | listen.raft_port uses the same port",
        "members                     | n1=127.0.0.1:9 | lists this node at 127.0.0.1:9, but the"
            + " node advertises 127.0.0.1:7400 (advertise_host, listen.grpc_port); update the"
            + " entry",
        "members                     | a=h:1,b=h:1 | the address h:1 is listed twice",
        "members                     | a=h:1,a=i:1 | the name a is listed twice",
      })
  void explainsConflictingValues(String key, String value, String expected) {
    List<String> problems = problems(null, NO_ENVIRONMENT, with(key, value));
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(problems.getFirst().contains(expected), problems.getFirst());
  }

  /**
   * Ratis cannot open a log with an entry larger than its appender buffer, regardless of which node
   * wrote it.
   */
  @ParameterizedTest
  @EnumSource(Preset.class)
  void everyPresetCanReadTheLargestLogEntry(Preset preset) {

    int largestEntryBytes = 2 << 20;
    assertTrue(TuningConstants.of(preset).appenderBytes() >= 2L * largestEntryBytes);
    assertTrue(
        largestEntryBytes >= Math.max(TuningConstants.ENTRY_BYTES, Limits.TRANSACTION_BYTES));
    assertTrue(TuningConstants.of(preset).appenderBytes() > Limits.TRANSACTION_REQUEST_BYTES);
  }

  @Test
  void requiresRetentionOfAtLeastTwoSegments() {
    Map<String, String> both = with("raft.log_segment_size", "64MiB");
    both.put("raft.log_retention_bytes", "100MiB");
    List<String> problems = problems(null, NO_ENVIRONMENT, both);
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(
        problems.getFirst().contains("must be at most half of raft.log_retention_bytes 100MiB"),
        problems.getFirst());
  }

  @Test
  void rejectsAnInitialMemberThatIsALearner() {
    Map<String, String> both = with("members", "n1=127.0.0.1:7400");
    both.put("node.role", "learner");
    assertProblem(problems(null, NO_ENVIRONMENT, both), "node.role: must be voter");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "node: [               | not valid YAML",
        "a: 1\\na: 2           | not valid YAML: Duplicate",
        "node.name: n1\\nnode:\\n  name: n2 | node.name: given twice",
        "node:\\n  name:       | node.name: expected a value, found nothing",
        "members: [{n1: x}]    | members: expected a list of plain values",
        "just text             | expected keys and values",
        "a: 1\\n---\\nb: 2     | expected one document",
        "cluster: &c x\\nnode: {name: *c} | node.name: YAML aliases are not supported",
      })
  void reportsAMalformedFileWithItsLine(String yaml, String expected) throws IOException {
    Path file = write(yaml.replace("\\n", "\n"));
    List<String> problems = problems(file, NO_ENVIRONMENT, minimal());
    assertProblem(problems, expected);
    assertTrue(
        problems.stream().anyMatch(problem -> problem.contains(file + ":")), problems.toString());
  }

  @Test
  void reportsAMissingFileByName() {
    Path file = directory.resolve("none.yaml");
    assertEquals(List.of(file + ": no such file"), problems(file, NO_ENVIRONMENT, minimal()));
  }

  @Test
  void anEmptyFileSetsNothing() throws IOException {
    assertSameValues(
        NodeConfig.load(null, NO_ENVIRONMENT, minimal()),
        NodeConfig.load(write("# nothing\n"), NO_ENVIRONMENT, minimal()));
  }

  private static List<String> problems(
      @org.jspecify.annotations.Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides) {
    return assertThrows(ConfigException.class, () -> NodeConfig.load(file, environment, overrides))
        .problems();
  }

  private static void assertProblem(List<String> problems, String part) {
    assertTrue(
        problems.stream().anyMatch(problem -> problem.contains(part)),
        () -> "expected \"" + part + "\" in\n" + String.join("\n", problems));
  }

  private static Map<String, String> minimal() {
    return new HashMap<>(Map.of("node.name", "n1", "node.data_dir", "/var/lib/quorate"));
  }

  private static Map<String, String> with(String key, String value) {
    Map<String, String> overrides = minimal();
    overrides.put(key, value);
    return overrides;
  }

  private Path write(String yaml) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "node", ".yaml"), yaml);
  }

  @Test
  void distantNamesAreNotSuggested() {
    assertEquals(
        List.of("replication.port: unknown key (--set replication.port)"),
        problems(null, NO_ENVIRONMENT, with("replication.port", "1")));
    assertEquals(
        List.of("QUORATE_COLOR: unknown environment variable"),
        problems(null, Map.of("QUORATE_COLOR", "1"), minimal()));
  }

  @Test
  void aSyntaxErrorIsReportedAloneAndWithItsOwnLine() throws IOException {
    Path file = write("cluster: c\nnode:\n  name: n1\n  data_dir: /d\n\tregion: x\n");
    assertEquals(
        List.of(file + ": line 5: tabs are not allowed in YAML; indent with spaces"),
        problems(file, NO_ENVIRONMENT, Map.of()));
    assertEquals(1, problems(directory.resolve("none.yaml"), NO_ENVIRONMENT, Map.of()).size());
  }
}
