package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultDataDirectoryTest {
  @TempDir Path parent;

  @ParameterizedTest
  @CsvSource({
    "same HTTP address,        127.0.0.1, 9000, 8000, quorate-7400",
    "wildcard host,            0.0.0.0,   9000, 8000, quorate-7400",
    "same gRPC address,        127.0.0.1, 7600, 9002, quorate-7500",
    "named directory in use,   127.0.0.1, 7500, 8000, quorate-7500",
    "another host,             127.0.0.2, 9000, 8000, quorate-9000",
    "addresses of a peer,      127.0.0.1, 9000, 9002, quorate-9000",
    "two matching directories, 127.0.0.1, 7600, 8000, quorate-7600"
  })
  void findsTheDirectoryByItsNameOrByAnUnchangedAddress(
      String label, String host, String basePort, String httpPort, String expected)
      throws IOException {
    writeIdentity("quorate-7400", 7400, 8000);
    writeIdentity("quorate-7400.old", 7400, 8000);
    writeIdentity("quorate-7500", 7600, 8100);
    var flags =
        Map.of(
            "insecure", "true",
            "replication.role", "primary",
            "listen.host", host,
            "listen.base_port", basePort,
            "listen.http_port", httpPort);
    var settings = SettingResolver.resolve(new ConfigSources(null, Map.of(), flags));
    assertEquals(parent.resolve(expected), DefaultDataDirectory.find(parent, settings), label);
  }

  @Test
  void findsADirectoryOfAnyNameByTheAdvertisedAddress() throws IOException {
    writeIdentity("replica-data", 7400, 8000);
    var flags =
        Map.of(
            "replication.role",
            "primary",
            "listen.host",
            "127.0.0.2",
            "advertise_host",
            "127.0.0.1");
    var settings = SettingResolver.resolve(new ConfigSources(null, Map.of(), flags));
    assertEquals(
        List.of(parent.resolve("replica-data")),
        DefaultDataDirectory.withSameAddress(parent.resolve("primary-data"), settings));
  }

  private void writeIdentity(String directory, int grpcPort, int httpPort) throws IOException {
    Files.writeString(
        Files.createDirectory(parent.resolve(directory)).resolve("node.json"),
        """
        {"node_id": "self", "group": {"peers": [
          {"id": "peer", "grpc": "127.0.0.1:9000", "http": "127.0.0.1:9002"},
          {"id": "self", "grpc": "127.0.0.1:%d", "http": "127.0.0.1:%d"}]}}
        """
            .formatted(grpcPort, httpPort));
  }
}
