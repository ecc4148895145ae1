package io.quorate.cli.local;

import io.quorate.cli.output.Output;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.local.PendingRestarts;
import io.quorate.harness.text.CliCommandName;
import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.security.CommandText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Prints the nodes that {@code quorate up} has started, and commands to try next.
 *
 * @param hasDataOption whether those commands need {@code --data}
 */
record UpReport(ClusterFile file, Output output, boolean hasDataOption) {
  void print(Duration elapsed, PendingRestarts pending) {
    if (output.json()) {
      output.document(
          Json.fields()
              .add("nodes", file.nodes().stream().map(LocalNode::toJson).toList())
              .add("mirrors", file.mirrors().stream().map(LocalNode::toJson).toList())
              .add("endpoints", file.endpoints())
              .add("etcd_endpoints", etcdUrls())
              .add("console_url", consoleUrl().orElse(null))
              .add("data_dir", file.directory().toString())
              .add("tls_dir", file.tls() ? file.certificates().path().toString() : null)
              .add("pending_restart", pending.nodes())
              .add("duration_ms", elapsed.toMillis()));
      return;
    }
    output.line("Ready after %.1f s.".formatted(elapsed.toMillis() / 1_000.0));
    for (var node : file.allNodes()) {
      output.line(
          "  %s  gRPC %s  HTTP %s  process %d%s"
              .formatted(node.name(), node.grpc(), file.httpUrl(node), node.pid(), role(node)));
    }
    consoleUrl().ifPresent(url -> output.line("Console: " + url));
    output.text(pending.nodes().isEmpty() ? nextSteps() : restartAdvice(pending));
    if (!etcdUrls().isEmpty()) {
      output.line(pending.nodes().isEmpty() ? "Try etcd's API:" : "Then try etcd's API:");
      output.line("  " + etcdctl() + " put greeting hello");
    }
  }

  private List<String> etcdUrls() {
    return file.nodes().stream().flatMap(node -> file.etcdUrl(node).stream()).toList();
  }

  private String etcdctl() {
    var command = "etcdctl --endpoints " + String.join(",", etcdUrls());
    return file.adminTls().isPresent() ? command + " " + tlsOptions() : command;
  }

  /** Returns the options with which curl and etcdctl connect as the administrator. */
  private String tlsOptions() {
    var tls = file.certificates();
    return "--cacert %s --cert %s --key %s"
        .formatted(
            quote(tls.ca()),
            quote(tls.certificate(CertificateDirectory.ADMIN)),
            quote(tls.key(CertificateDirectory.ADMIN)));
  }

  private static String quote(Path path) {
    return CommandText.quote(path.toString());
  }

  private String restartAdvice(PendingRestarts pending) {
    return "%s must be restarted to apply %s; run `%s restart%s`.\n"
        .formatted(
            String.join(", ", pending.nodes()),
            String.join(", ", pending.settings()),
            CliCommandName.NAME,
            hasDataOption ? " --data " + quote(file.directory()) : "");
  }

  private Optional<String> consoleUrl() {
    return "false".equals(file.settings().get("console.enabled"))
        ? Optional.empty()
        : Optional.of(file.httpUrl(file.nodes().getFirst()) + "/console/");
  }

  /** Does not label nodes as primary or replica, because a promotion may have changed the roles. */
  private String role(LocalNode node) {
    if (node.promoted()) return "  promoted to a separate cluster";
    if (node.mirror()) return "  mirror";
    if (node.intended() == IntendedRole.WITNESS) return "  witness";
    return node.learner() && !file.mode().equals(ClusterFile.PRIMARY_REPLICA) ? "  learner" : "";
  }

  private String nextSteps() {
    var dataOption = hasDataOption ? " --data " + quote(file.directory()) : "";
    if (file.adminTls().isPresent()) return nextStepsWithTls(dataOption);
    var exportLine =
        file.basePort() == ClusterFile.DEFAULT_BASE_PORT
            ? ""
            : "  export QUORATE_ENDPOINTS=" + String.join(",", file.endpoints()) + "\n";
    return "Try next:\n"
        + exportLine
        + "  %s kv put user:1 Ada\n".formatted(CliCommandName.NAME)
        + "  %s kv get user:1\n".formatted(CliCommandName.NAME)
        + (file.mirrors().isEmpty()
            ? ""
            : "  %s kv get user:1 --endpoints %s\n"
                .formatted(CliCommandName.NAME, file.mirrors().getLast().grpc()))
        + "  %s status\n".formatted(CliCommandName.NAME)
        + "  %s kill n1".formatted(CliCommandName.NAME)
        + dataOption
        + "\n"
        + "  %s down".formatted(CliCommandName.NAME)
        + dataOption
        + "\n";
  }

  private String nextStepsWithTls(String dataOption) {
    return """
    The certificates are in %3$s. These commands run as the user admin.
    Try next:
      %1$s kv put user:1 Ada%2$s
      %1$s auth whoami%2$s
      %1$s status%2$s
      %1$s auth token create admin%2$s  # to log in to the console
      curl %4$s %5$s/status
      %1$s down%2$s
    """
        .formatted(
            CliCommandName.NAME,
            dataOption,
            file.certificates().path(),
            tlsOptions(),
            file.httpUrl(file.nodes().getFirst()));
  }
}
