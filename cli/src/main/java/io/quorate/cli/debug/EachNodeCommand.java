package io.quorate.cli.debug;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.debug.BundleCollector.Target;
import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for commands that send the same HTTP request to all members and mirrors at once. */
abstract class EachNodeCommand extends ClientCommand {
  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Name of one node or mirror (default: all).")
  private @Nullable String name;

  abstract String request(DebugHttpClient http, String address)
      throws IOException, InterruptedException;

  /** Prints the successful responses, which are keyed by node name. */
  abstract void print(Map<String, String> responses) throws IOException;

  @Override
  protected final int run(QuorateClient client) throws Exception {
    var status = client.admin().statusFromAllEndpoints();
    if (name == null) {
      var _ = members(status);
    }
    var targets =
        BundleCollector.targets(status).values().stream()
            .filter(target -> name == null || name.equals(target.name()))
            .toList();
    if (targets.isEmpty()) throw CommandFailure.notFound("no node " + name + " in this cluster");
    var responses = new LinkedHashMap<String, String>();
    try (var http = new DebugHttpClient(root().security(), root().timeout())) {
      for (var pending : targets.stream().map(target -> start(http, target)).toList()) {
        var response = pending.join();
        if (response.collected()) responses.put(response.file(), response.text());
        else terminal().err().println("quorate: " + response.file() + ": " + response.text());
      }
    }
    if (!responses.isEmpty()) print(responses);
    return responses.size() == targets.size() ? ExitCode.OK : ExitCode.FAILED;
  }

  private CompletableFuture<BundleItem> start(DebugHttpClient http, Target target) {
    return BundleCollector.async(
        () -> BundleItem.collect(target.name(), () -> request(http, target.address())));
  }
}
