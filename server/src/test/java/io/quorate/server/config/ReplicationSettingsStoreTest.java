package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.ReplicationConfigured;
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

class ReplicationSettingsStoreTest {
  private static final Map<String, String> EMPTY = Map.of();

  @TempDir Path directory;
  private final Map<String, String> flags = new HashMap<>();
  private Optional<ReplicationRole> currentRole = Optional.empty();

  private NodeConfig start() {
    flags.put("node.name", "n1");
    flags.put("node.data_dir", directory.toString());
    return NodeConfig.load(null, Map.of("QUORATE_INSECURE", "true"), flags);
  }

  private static io.quorate.proto.v1.ReplicationSettings parse(String text) {
    return assertDoesNotThrow(
        () -> TextFormat.parse(text, io.quorate.proto.v1.ReplicationSettings.class));
  }

  @CanIgnoreReturnValue
  private ReplicationConfigured configure(String text) {
    return new ReplicationSettingsStore(start(), () -> currentRole).configure(parse(text));
  }

  private List<String> assertRejected(String text) {
    List<String> problems = assertThrows(ConfigException.class, () -> configure(text)).problems();
    assertFalse(Files.exists(directory.resolve("configured.yaml")));
    return problems;
  }

  @Test
  void appliesSavedSettingsAtTheNextStart() {
    ReplicationConfigured reply =
        configure(
            "role: 'master' bind_address: '0.0.0.0:7001' heartbeat_interval_s: 5 log_size:"
                + " 1000000");
    assertEquals("primary", reply.getRole());
    assertEquals(
        "Replication configured successfully. Server restart required.", reply.getMessage());
    NodeConfig next = start();
    assertEquals(ReplicationRole.PRIMARY, next.get(ReplicationSettings.ROLE));
    assertEquals(Duration.ofSeconds(5), next.get(ReplicationSettings.HEARTBEAT_INTERVAL));
    assertEquals("0.0.0.0:7001", next.bindAddress());
    assertEquals(7002, next.get(NetworkSettings.RAFT_PORT));
    assertEquals(7003, next.get(NetworkSettings.HTTP_PORT));
    assertTrue(
        ConfigExplainer.explain(null, Map.of("QUORATE_INSECURE", "true"), flags, WriteRate.ASSUMED)
            .matches("(?s).*\nlisten.base_port +7001 +\\S+configured.yaml:\\d\n.*"));
  }

  @Test
  void keepsTheDataDirectoryWhenThePortChanges() {
    NodeConfig config = NodeConfig.load(null, EMPTY, Map.of("replication.role", "primary"));
    ConfigSources sources = config.sources();
    ResolvedSettings next =
        SettingResolver.resolve(
            sources,
            List.of(
                new RawSettingValue(
                    "replication.bind_address", "127.0.0.1:7001", SettingSource.DEFAULT)));
    assertEquals(7001, next.get(NetworkSettings.GRPC_PORT));
    assertEquals(config.dataDir(), next.get(NodeSettings.DATA_DIR));
  }

  @Test
  void replacesPreviouslySavedSettings() {
    configure("role: 'master' log_size: 5000");
    assertEquals(5000, start().get(ReplicationSettings.LOG_SIZE));
    configure("role: 'replica' primary_address: '127.0.0.1:9'");
    assertEquals(Optional.of("127.0.0.1:9"), start().primaryAddress());
    assertEquals(1_000_000, start().get(ReplicationSettings.LOG_SIZE));
  }

  @Test
  void overridesTheFileButNotVariablesOrFlags() throws Exception {
    configure("role: 'master' log_size: 5000");
    Path file = Files.writeString(directory.resolve("n1.yaml"), "replication.log_size: 6000\n");
    assertEquals(5000, NodeConfig.load(file, EMPTY, flags).get(ReplicationSettings.LOG_SIZE));
    assertEquals(
        7000,
        NodeConfig.load(file, Map.of("REPLICATION_LOG_SIZE", "7000"), flags)
            .get(ReplicationSettings.LOG_SIZE));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "role: 'master' primary_address: 'a:1' | must not be set on the primary",
        "log_size: 5000                        | role: expected \"master\" or \"replica\"",
        "role: 'none'                          | role: expected \"master\" or \"replica\"",
        "role: 'master' log_size: 1            | expected an integer from 1000",
        "role: 'replica'                       | a replica needs the address of its primary",
      })
  void rejectsAnInvalidRequestWithoutSavingIt(String text, String expected) {
    List<String> problems = assertRejected(text);
    assertEquals(1, problems.size(), problems.toString());
    assertTrue(problems.getFirst().contains(expected), problems.getFirst());
  }

  @Test
  void rejectsASettingThatAFlagOverrides() {
    flags.put("replication.role", "primary");
    flags.put("replication.log_size", "4000");
    assertEquals(
        List.of(
            "replication.log_size: the value 4000 from --set replication.log_size takes precedence"
                + " over this request; change it there; found 5000"),
        assertRejected("role: 'master' log_size: 5000"));
  }

  @Test
  void aPromotedReplicaBecomesThePrimaryAndKeepsListeningOnItsAddress() throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("n1.yaml"),
            "insecure: true\nreplication: {role: replica, master_address: '192.0.2.1:7001'}\n");
    flags.put("node.data_dir", directory.toString());
    NodeConfig before = NodeConfig.load(file, EMPTY, flags);
    new ReplicationSettingsStore(before, () -> Optional.of(ReplicationRole.PRIMARY))
        .configure(parse("role: 'master'"));
    NodeConfig next = NodeConfig.load(file, EMPTY, flags);
    assertEquals(ReplicationRole.PRIMARY, next.get(ReplicationSettings.ROLE));
    assertEquals(Optional.empty(), next.primaryAddress());
    assertEquals("0.0.0.0:7400", next.bindAddress());
  }

  @Test
  void rejectsTurningAReplicaIntoAPrimary() {
    currentRole = Optional.of(ReplicationRole.REPLICA);
    assertTrue(assertRejected("role: 'master'").getFirst().contains("POST /replication/promote"));
    assertTrue(assertRejected("role: 'master'").getFirst().contains("quorate leader step-down"));
    configure("role: 'replica' primary_address: '127.0.0.1:9'");
  }
}
