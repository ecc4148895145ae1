package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.KeyValueSource.Pair;
import io.quorate.client.AsyncKv;
import io.quorate.client.GetResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.json.Json;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Reads keys from one node, with a bounded number of reads in flight, and counts matching, missing
 * and different values. Not thread-safe.
 */
final class NodeKeyVerifier implements AutoCloseable {
  /**
   * The maximum number of missing or different keys that are reported individually. Further
   * mismatches are only counted.
   */
  private static final int MAX_RECORDED_MISMATCHES = 100;

  private record PendingRead(Pair pair, CompletableFuture<GetResult> get) {}

  private final String name;
  private final QuorateClient client;
  private final AsyncKv kv;
  private final int window;
  private final ArrayDeque<PendingRead> inFlight = new ArrayDeque<>();
  private final List<String> mismatches = new ArrayList<>();
  private long matched;
  private long missing;
  private long different;

  /**
   * Creates a verifier for one node.
   *
   * @param client a client that connects only to that node; the verifier closes the client when the
   *     verifier itself is closed
   */
  NodeKeyVerifier(String name, QuorateClient client, int window) {
    this.name = name;
    this.client = client;
    this.kv = client.kv().async();
    this.window = window;
  }

  void submit(Pair pair) throws InterruptedException {
    if (inFlight.size() == window) awaitOldest();
    inFlight.add(new PendingRead(pair, kv.get(pair.key())));
  }

  void finish() throws InterruptedException {
    while (!inFlight.isEmpty()) awaitOldest();
  }

  private void awaitOldest() throws InterruptedException {
    var oldest = inFlight.remove();
    compare(oldest.pair(), await(oldest));
  }

  private GetResult await(PendingRead pending) throws InterruptedException {
    try {
      return pending.get().get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof QuorateException failure)) throw new IllegalStateException(e);
      throw CommandFailure.of(
          ExitCode.UNHEALTHY,
          failure.code().name(),
          "%s failed to read key %s, so verification is incomplete: %s"
              .formatted(name, pending.pair().key(), failure.getMessage()));
    }
  }

  private void compare(Pair pair, GetResult result) {
    var servedBy = result.header().node();
    if (!servedBy.equals(name)) {
      throw CommandFailure.failed("a read sent to %s was served by %s".formatted(name, servedBy));
    }
    var value = result.value();
    if (value.isEmpty()) {
      missing++;
      recordMismatch("is missing key " + pair.key());
    } else if (value.get().equals(pair.value())) {
      matched++;
    } else {
      different++;
      recordMismatch("has a different value for key " + pair.key());
    }
  }

  private void recordMismatch(String mismatch) {
    if (mismatches.size() < MAX_RECORDED_MISMATCHES) mismatches.add(mismatch);
  }

  String name() {
    return name;
  }

  long matched() {
    return matched;
  }

  long missing() {
    return missing;
  }

  long different() {
    return different;
  }

  List<String> mismatches() {
    return mismatches;
  }

  boolean allMatch() {
    return missing == 0 && different == 0;
  }

  Json.Fields toJson() {
    return Json.fields()
        .add("node", name())
        .add("matched", matched)
        .add("missing", missing)
        .add("different", different)
        .add("mismatches", mismatches);
  }

  @Override
  public void close() {
    client.close();
  }
}
