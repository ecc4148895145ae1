package io.quorate.e2e.etcd;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs etcdctl 3.5. Arguments are separated by spaces.
 *
 * @param options the global options, as environment variables
 */
record Etcdctl(Path directory, Map<String, String> options) {
  static Etcdctl connect(Path directory, String endpoint) {
    return new Etcdctl(directory, Map.of())
        .with("ENDPOINTS", endpoint)
        .with("DIAL_TIMEOUT", "60s")
        .with("COMMAND_TIMEOUT", "60s");
  }

  Etcdctl with(String option, Object value) {
    var changed = new HashMap<>(options);
    changed.put("ETCDCTL_" + option, value.toString());
    return new Etcdctl(directory, changed);
  }

  Program start(String arguments) throws IOException {
    var command = new ArrayList<>(List.of(arguments.split(" ")));
    command.addFirst(Program.installed("debian/etcd-server/usr/bin/etcdctl"));
    return new Program(directory, options, command);
  }

  /** Starts a transaction. Each argument has one item per line, or is empty. */
  Program txn(String comparisons, String success, String failure) throws IOException {
    return start("txn")
        .input(
            Stream.of(comparisons, success, failure)
                .map(part -> part.isEmpty() ? "\n" : part + "\n\n")
                .collect(Collectors.joining()));
  }

  /** Runs a command that must succeed, and returns its output. */
  String run(String arguments) throws IOException, InterruptedException {
    return start(arguments).awaitSuccess();
  }

  JsonNode json(String arguments) throws IOException, InterruptedException {
    return new ObjectMapper().readTree(run(arguments + " --write-out=json"));
  }

  /** Runs a command, and returns the revision in its response header. */
  long revision(String arguments) throws IOException, InterruptedException {
    return json(arguments).requiredAt("/header/revision").asLong();
  }

  /** Grants a lease that outlasts the test, and returns its ID. */
  String grantLease() throws IOException, InterruptedException {
    return Long.toHexString(json("lease grant 3600").required("ID").asLong());
  }
}
