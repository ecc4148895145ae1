package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the example configurations in {@code deploy/} load without modification. */
class DeployExamplesTest {
  @ParameterizedTest
  @CsvSource({"three-nodes,3", "five-nodes,5"})
  void everyNodeOfAnExampleLoadsAndAgreesWithTheOthers(String example, int nodes)
      throws IOException {
    List<NodeConfig> configs;
    try (Stream<Path> files = Files.list(Path.of("..", "deploy", example))) {
      configs =
          files
              .filter(file -> file.toString().endsWith(".yaml"))
              .map(file -> NodeConfig.load(file, Map.of(), Map.of()))
              .toList();
    }
    assertEquals(nodes, configs.size());
    assertEquals(1, configs.stream().map(NodeConfig::members).distinct().count(), "members differ");
    assertEquals(nodes, configs.stream().map(config -> config.nodeName()).distinct().count());
    assertEquals(nodes, configs.getFirst().members().size());
    for (NodeConfig config : configs) {
      assertSecured(config);
      assertTrue(
          config
              .members()
              .contains(
                  new InitialMember(
                      config.nodeName(),
                      config.advertiseHost(),
                      config.get(NetworkSettings.GRPC_PORT))),
          config.nodeName() + " is not among the members");
    }
  }

  @Test
  void composeNodesLoadFromTheSharedFileAndTheirEnvironment() throws IOException {
    Path directory = Path.of("..", "deploy", "compose");
    JsonNode services =
        new ObjectMapper(new YAMLFactory())
            .readTree(directory.resolve("compose.yaml").toFile())
            .get("services");
    Set<String> addresses = new HashSet<>();
    for (JsonNode service : services) {
      Map<String, String> environment = new HashMap<>();
      service
          .path("environment")
          .properties()
          .forEach(entry -> environment.put(entry.getKey(), entry.getValue().asText()));
      if (environment.containsKey("QUORATE_NODE_NAME")) {
        NodeConfig config =
            NodeConfig.load(directory.resolve("quorate.yaml"), environment, Map.of());
        assertSecured(config);
        addresses.add(config.grpcAddress());
        assertEquals(3, config.members().size());
      }
    }
    assertEquals(Set.of("n1:7400", "n2:7400", "n3:7400"), addresses);
  }

  @Test
  void theRunbooksNameTheConfigurationFileOfTheSystemdUnit() throws IOException {
    String unit = Files.readString(Path.of("../deploy/systemd/quorate.service"));
    Pattern.compile("--config /etc/quorate/\\w+\\.yaml")
        .matcher(Files.readString(Path.of("../docs/runbooks/data-loss.md")))
        .results()
        .forEach(option -> assertTrue(unit.contains(option.group()), option.group()));
  }

  /** A server without {@code --config} could start as a development node. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Containerfile                           | CMD ["--help"]
          compose/compose.yaml                    | command: ["server", "--config",
          helm/quorate/templates/statefulset.yaml | args: [server, --config,
          systemd/quorate.service                 | ExecStart=/usr/bin/quorate server --config
          """)
  void noDeploymentStartsAServerWithoutAConfigurationFile(String file, String command)
      throws IOException {
    assertTrue(Files.readString(Path.of("../deploy", file)).contains(command), command);
  }

  private static void assertSecured(NodeConfig config) {
    assertEquals(TlsMode.REQUIRE, config.get(SecuritySettings.TLS_MODE));
    assertTrue(config.get(SecuritySettings.AUTH_REQUIRED));
    assertTrue(
        config.get(SecuritySettings.TLS_CERT).orElseThrow().endsWith(config.nodeName() + ".pem"));
  }
}
