package io.quorate.cli.cluster;

import com.google.common.base.Throwables;
import com.google.common.net.HostAndPort;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.client.internal.ChannelSecurity;
import io.quorate.json.Json;
import io.quorate.net.HostResolver;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;

/**
 * Implements {@code quorate node health} with the gRPC health service. It does not use the client,
 * which would fail over to another node.
 */
@Command(
    name = "health",
    description = {
      "Checks whether a node is ready. Exits with 0 if so, and with 3 otherwise.",
      "A node is ready if a linearizable read on it would succeed soon, as for /readyz. The command"
          + " does not retry, and needs no credentials unless the node has tls.client_cert_auth."
          + " Unlike other commands, it checks every address in --endpoints (default:"
          + " 127.0.0.1:7400). To check the whole cluster, use `quorate status --check`."
    },
    footer = {"", "Example:", "  quorate node health --endpoints n1:7400 --cacert ca.pem"})
final class NodeHealthCommand extends Subcommand {
  @Override
  public Integer call() {
    var addresses = endpoints().stream().map(this::parse).toList();
    var security = ChannelSecurity.load(root().security().tls().orElse(null), null, null);
    var nodes = new ArrayList<Json.Fields>();
    var allReady = true;
    for (var address : addresses) {
      var problem = check(address, security);
      allReady &= problem.isEmpty();
      nodes.add(
          Json.fields()
              .add("endpoint", address.toString())
              .add("ready", problem.isEmpty())
              .add("reason", problem.orElse("")));
      if (!output().json()) {
        output().line(address + problem.map(text -> " is not ready: " + text).orElse(" is ready"));
      }
    }
    if (output().json()) {
      output().document(Json.fields().add("ready", allReady).add("nodes", nodes));
    }
    return allReady ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  /** The default endpoints are those of a local cluster, of which a host may run only the first. */
  private List<String> endpoints() {
    var specified = root().explicitEndpoints().isPresent() || root().hasDataOption();
    return specified ? root().endpoints() : root().endpoints().subList(0, 1);
  }

  private HostAndPort parse(String endpoint) {
    var address = HostAndPort.fromString(endpoint);
    if (address.getHost().isEmpty() || !address.hasPort()) {
      throw usage("an endpoint must be HOST:PORT; found '" + endpoint + "'");
    }
    return address;
  }

  /** Returns the reason why the node is not ready, or empty if it is ready. */
  private Optional<String> check(HostAndPort address, ChannelSecurity security) {
    var socket = new InetSocketAddress(address.getHost(), address.getPort());
    if (socket.isUnresolved()) return Optional.of("the host name cannot be resolved");
    var channel = security.channelTo(address.toString(), new HostResolver()).disableRetry().build();
    try {
      var response =
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(root().timeout().toMillis(), TimeUnit.MILLISECONDS)
              .check(HealthCheckRequest.getDefaultInstance());
      return response.getStatus() == ServingStatus.SERVING
          ? Optional.empty()
          : Optional.of("the node is running but not serving; see its log, or `quorate status`");
    } catch (StatusRuntimeException e) {
      return Optional.of(explain(e, security));
    } finally {
      channel.shutdownNow();
    }
  }

  private String explain(StatusRuntimeException failure, ChannelSecurity security) {
    var handshakeError = security.handshakeError(failure.getStatus());
    if (handshakeError != null) return handshakeError.getMessage();
    if (failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "no response within " + root().timeout().toMillis() + " ms";
    }
    var cause = Throwables.getRootCause(failure);
    return cause instanceof ConnectException
        ? "cannot connect"
        : String.valueOf(cause.getMessage()).lines().findFirst().orElse("")
            + "; check that this is the node's gRPC port";
  }
}
