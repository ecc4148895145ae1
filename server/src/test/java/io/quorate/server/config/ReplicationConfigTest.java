package io.quorate.server.config;

import static io.quorate.server.config.TestConfigs.assertSameValues;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests primary-replica configuration with Quorate's keys and with examples copied verbatim from
 * other products' guides.
 */
class ReplicationConfigTest {
  private static final Map<String, String> EMPTY = Map.of();

  @TempDir Path directory;

  @Test
  void twoVariablesStartAPrimary() {
    NodeConfig config =
        variables(
            """
            QUORATE_REPLICATION_ROLE=master
            QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:15475
            """);
    assertEquals("127.0.0.1-15475", config.nodeName());
    assertEquals(Path.of("quorate-15475").toAbsolutePath(), config.dataDir());
    assertEquals("127.0.0.1:15475", config.grpcAddress());
    assertEquals(
        List.of(new InitialMember("127.0.0.1-15475", "127.0.0.1", 15475)), config.members());
    assertEquals(ReplicationRole.PRIMARY, config.get(ReplicationSettings.ROLE));
    assertEquals(ReplicationMode.SEMI_SYNC, config.get(ReplicationSettings.MODE));
  }

  @Test
  void theEtcdApiNeedsConsensusMode() {
    assertTrue(
        variables("QUORATE_ETCD_ENABLED=true\nQUORATE_MIRROR_UPSTREAMS=127.0.0.1:1")
            .get(WatchSettings.PREVIOUS_VALUES));
    String problem = problem("QUORATE_ETCD_ENABLED=true\nQUORATE_REPLICATION_ROLE=primary");
    assertTrue(problem.startsWith("etcd.enabled: etcd's API requires consensus mode"), problem);
  }

  @Test
  void twoVariablesStartAWitness() {
    NodeConfig config =
        variables(
            """
            QUORATE_REPLICATION_ROLE=witness
            QUORATE_REPLICATION_PRIMARY_ADDRESS=127.0.0.1:15475
            """);
    assertEquals(Optional.of("127.0.0.1:15475"), config.primaryAddress());
    assertEquals(IntendedRole.WITNESS, config.get(NodeSettings.ROLE));
  }

  @Test
  void twoVariablesStartAReplica() {
    NodeConfig config =
        variables(
            """
            QUORATE_REPLICATION_ROLE=replica
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:15475
            """);
    assertEquals(Optional.of("127.0.0.1:15475"), config.primaryAddress());
    assertEquals(IntendedRole.LEARNER, config.get(NodeSettings.ROLE));
    assertEquals(List.of(), config.members());
    assertEquals("127.0.0.1:7400", config.grpcAddress());
  }

  @Test
  void acceptsAllNexusVariables() {
    NodeConfig config =
        variables(
            """
            QUORATE_REPLICATION_ROLE=master
            QUORATE_REPLICATION_BIND_ADDR=0.0.0.0:15475
            QUORATE_REPLICATION_MODE=sync
            QUORATE_REPLICATION_SYNC_QUORUM=1
            QUORATE_REPLICATION_AUTO_FAILOVER=true
            QUORATE_REPLICATION_HEARTBEAT_MS=5000
            QUORATE_INSECURE=true
            """);
    assertEquals(ReplicationMode.SYNC, config.get(ReplicationSettings.MODE));
    assertEquals(Duration.ofSeconds(5), config.get(ReplicationSettings.HEARTBEAT_INTERVAL));
    assertEquals(Duration.ofMillis(50), config.raftHeartbeatInterval());
    assertEquals("0.0.0.0", config.get(NetworkSettings.LISTEN_HOST));
    assertTrue(!HostNames.isWildcard(config.advertiseHost()), config.advertiseHost());
    assertEquals(List.of(), config.warnings());
    assertTrue(config.get(ReplicationSettings.AUTO_FAILOVER));
    assertFalse(config.hasPrimary(), "replicas vote");
  }

  @Test
  void acceptsSynapFilesForPrimaryAndReplica() throws IOException {
    String common =
        """
        insecure: true
        server:
          host: "0.0.0.0"
          port: 15500
        persistence:
          enabled: true
          wal:
            enabled: true
          snapshot:
            enabled: true
        replication:
          enabled: true
        """;
    NodeConfig primary =
        file(
            common
                + """
                  role: "master"
                  replica_listen_address: "0.0.0.0:15501"
                  heartbeat_interval_ms: 1000
                  max_lag_ms: 10000
                """);
    assertEquals("0.0.0.0:15501", primary.bindAddress());
    assertEquals(15502, primary.get(NetworkSettings.RAFT_PORT));
    assertEquals(15500, primary.get(NetworkSettings.HTTP_PORT));
    assertEquals(Duration.ofSeconds(10), primary.get(ReplicationSettings.MAX_LAG));
    NodeConfig replica =
        file(
            common
                + """
                  role: "replica"
                  master_address: "master-host:15501"
                  auto_reconnect: true
                  reconnect_delay_ms: 5000
                """);
    assertEquals(Optional.of("master-host:15501"), replica.primaryAddress());
    assertEquals(Duration.ofSeconds(5), replica.get(ReplicationSettings.RECONNECT_DELAY));
  }

  @Test
  void vectorizerFilesAndVariablesAreEquivalent() throws IOException {
    String insecure = "insecure: true\n";
    Map<String, String> open = Map.of("QUORATE_INSECURE", "true");
    NodeConfig primary =
        file(
            insecure
                + """
                replication:
                  enabled: true
                  role: "master"
                  bind_address: "0.0.0.0:7001"
                  heartbeat_interval_secs: 5
                  log_size: 1000000
                """);
    assertSameValues(
        primary,
        variables(
            open,
            """
            REPLICATION_ROLE=master
            REPLICATION_BIND_ADDRESS=0.0.0.0:7001
            REPLICATION_HEARTBEAT_INTERVAL=5
            REPLICATION_LOG_SIZE=1000000
            """));
    assertEquals(1_000_000, primary.get(ReplicationSettings.LOG_SIZE));
    NodeConfig replica =
        file(
            insecure
                + """
                replication:
                  enabled: true
                  role: "replica"
                  master_address: "192.168.1.10:7001"
                  reconnect_interval_secs: 5
                """);
    assertSameValues(
        replica,
        variables(
            open,
            """
            REPLICATION_ROLE=replica
            REPLICATION_MASTER_ADDRESS=192.168.1.10:7001
            REPLICATION_RECONNECT_INTERVAL=5
            """));
    assertEquals("0.0.0.0", replica.get(NetworkSettings.LISTEN_HOST), "the primary must reach it");
  }

  @Test
  void rejectsAKeyTogetherWithItsAlias() {
    assertEquals(
        "replication.master_addr (QUORATE_REPLICATION_MASTER_ADDR) and replication.primary_address"
            + " (QUORATE_REPLICATION_PRIMARY_ADDRESS) both set replication.primary_address: keep"
            + " one of them",
        problem(
            """
            QUORATE_REPLICATION_ROLE=replica
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1
            QUORATE_REPLICATION_PRIMARY_ADDRESS=127.0.0.1:1
            """));
    assertTrue(
        problem(
                """
                QUORATE_REPLICATION_ROLE=master
                QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:1
                QUORATE_SERVER_HOST=127.0.0.2
                """)
            .contains("both set listen.host"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "replication.enabled=false | cannot be disabled: a node always accepts replicas",
        "persistence.wal.enabled=false | cannot be disabled: every write is synced to disk",
        "replication.auto_reconnect=false | cannot be disabled: nodes reconnect",
        "replication.heartbeat_interval_secs=5s | expected an integer in the unit s; found"
            + " \"5s\" (--set replication.heartbeat_interval_secs)",
        "replication.bind_address=7001 | expected host:port",
        "replication.role=slave | expected one of none, primary, replica",
        "replication.mode=eventual | expected one of consensus, async, semi-sync, sync",
        "replication.sync_quorum=2 | applies only in sync mode",
        "replication.sync_quorum=31 | expected an integer from 1 to 30",
        "replication.mode=consensus | for consensus remove replication.role",
        "replication.primary_address=127.0.0.1:1 | must not be set on the primary",
        "members=a=127.0.0.1:1,b=127.0.0.1:2 | there is only one primary",
        "replication.role=replica | a replica needs the address of its primary",
        "replication.heartbeat_interval=50s | at most half of replication.replica_timeout 1m",
        "replication.port=7001 | unknown key",
      })
  void rejectsInvalidSettingsOnAPrimary(String setting, String expected) {
    int equals = setting.indexOf('=');
    Map<String, String> overrides = new HashMap<>(Map.of("replication.role", "primary"));
    overrides.put(setting.substring(0, equals), setting.substring(equals + 1));
    List<String> problems =
        assertThrows(ConfigException.class, () -> NodeConfig.load(null, EMPTY, overrides))
            .problems();
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(problems.getFirst().contains(expected), problems.getFirst());
  }

  @Test
  void rejectsMembersAndAVoterRoleOnAReplica() {
    List<String> problems =
        assertThrows(
                ConfigException.class,
                () ->
                    variables(
                        """
                        QUORATE_REPLICATION_ROLE=replica
                        QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1
                        QUORATE_MEMBERS=a=127.0.0.1:1
                        QUORATE_NODE_ROLE=voter
                        """))
            .problems();
    assertEquals(2, problems.size(), problems.toString());
  }

  @Test
  void rejectsAPrimaryAddressWithoutARole() {
    assertTrue(
        problem(
                """
                QUORATE_NODE_NAME=a
                QUORATE_NODE_DATA_DIR=a
                QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1
                """)
            .contains("set replication.role to replica"));
  }

  @Test
  void aNodeKeepsItsNameWhenItsAddressChanges() throws IOException {
    Files.writeString(directory.resolve("node.json"), "{\"name\": \"first\"}");
    Map<String, String> moved =
        Map.of("replication.role", "primary", "node.data_dir", directory.toString());
    assertEquals("first", NodeConfig.load(null, EMPTY, moved).nodeName());
  }

  @Test
  void theSyncIntervalShortensTheHeartbeatButNeverLengthensIt() {
    var needle =
        Map.of(
            "replication.role",
            "primary",
            "replication.sync_interval_ms",
            "100",
            "replication.batch_size",
            "1000");
    NodeConfig lan = NodeConfig.load(null, Map.of(), needle);
    assertEquals(Duration.ofMillis(50), lan.raftHeartbeatInterval());
    assertEquals(1000, lan.get(ReplicationSettings.BATCH_SIZE));
    NodeConfig wan = NodeConfig.load(null, Map.of("QUORATE_PRESET", "wan"), needle);
    assertEquals(Duration.ofMillis(100), wan.raftHeartbeatInterval());
  }

  @Test
  void explainShowsCanonicalKeysAndTheirSources() {
    String text =
        ConfigExplainer.explain(
            null,
            environment("REPLICATION_ROLE=master\nREPLICATION_HEARTBEAT_INTERVAL=5"),
            EMPTY,
            WriteRate.ASSUMED);
    assertTrue(text.matches("(?s).*\nreplication.role +primary +REPLICATION_ROLE\n.*"), text);
    assertTrue(
        text.matches(
            "(?s).*\nreplication.heartbeat_interval +5s +REPLICATION_HEARTBEAT_INTERVAL\n.*"),
        text);
  }

  private String problem(String variables) {
    List<String> problems =
        assertThrows(ConfigException.class, () -> variables(variables)).problems();
    assertEquals(1, problems.size(), problems.toString());
    return problems.getFirst();
  }

  private NodeConfig file(String yaml) throws IOException {
    return NodeConfig.load(Files.writeString(directory.resolve("config.yaml"), yaml), EMPTY, EMPTY);
  }

  private static NodeConfig variables(String lines) {
    return variables(EMPTY, lines);
  }

  private static NodeConfig variables(Map<String, String> more, String lines) {
    Map<String, String> environment = environment(lines);
    environment.putAll(more);
    return NodeConfig.load(null, environment, EMPTY);
  }

  /** Parses lines of the form {@code NAME=value} into environment variables. */
  private static Map<String, String> environment(String lines) {
    Map<String, String> environment = new HashMap<>();
    lines
        .lines()
        .forEach(line -> {
          int equals = line.indexOf('=');
          environment.put(line.substring(0, equals), line.substring(equals + 1));
        });
    return environment;
  }
}
