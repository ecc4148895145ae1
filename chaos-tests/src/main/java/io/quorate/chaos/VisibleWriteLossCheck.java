package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.AsyncKv;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Checks that a write that any client has observed survives the loss of the primary. Usage: {@code
 * chaos-tests/lab/vanished-writes [--rounds 100] [--seed N] [--mode semi-sync]}.
 *
 * <p>The test pauses both replicas, lets the primary run briefly, and then kills the primary
 * permanently. Meanwhile, clients write, read at every consistency level, and send conditional
 * writes that fail. Every write that a client observed in any of these ways must be in the log of a
 * replica. In async mode, many such writes are lost.
 */
public final class VisibleWriteLossCheck {
  private static final List<String> OPTIONS = List.of("--rounds", "--seed", "--mode");

  /**
   * Matches the marker, such as {@code <1.42>}, that identifies one write of the test. Each marker
   * is written only once, as a key or as a value.
   */
  private static final Pattern TOKEN = Pattern.compile("<\\d+\\.\\d+>");

  private static final int WRITERS = 4;
  private static final int IN_FLIGHT = 32;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Bytes EMPTY_VALUE = Bytes.utf8("");

  private final SplittableRandom random;
  private final String mode;
  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final AtomicReference<String> lastKey = new AtomicReference<>("<0.0>");
  private volatile boolean stopped;
  private volatile String lastFailure = "none";

  private VisibleWriteLossCheck(long seed, String mode) {
    this.random = new SplittableRandom(seed);
    this.mode = mode;
  }

  /**
   * The result of one round.
   *
   * @param seen the number of writes that a client observed
   * @param vanished the observed writes that no replica has stored, in sorted order
   */
  public record Outcome(int seen, List<String> vanished) {}

  /**
   * Runs one round on a new cluster.
   *
   * @param mode the replication mode: async, semi-sync or sync
   */
  public static Outcome round(long seed, String mode) throws Exception {
    return new VisibleWriteLossCheck(seed, mode).run();
  }

  private Outcome run() throws Exception {
    var cluster = Cluster.named("vanished-writes").primary(mode).start();
    try {
      runLoadAndKillPrimary(cluster);
      var replicated = replicatedTokens(cluster);
      var vanished = new TreeSet<>(seen);
      vanished.removeAll(replicated);
      ClusterBuilder.discard(cluster);
      return new Outcome(seen.size(), List.copyOf(vanished));
    } catch (Exception | Error e) {
      ClusterBuilder.fail(cluster, e);
      throw e;
    }
  }

  private void runLoadAndKillPrimary(Cluster cluster) throws InterruptedException {
    var primary = cluster.node(1);
    var clients = new ArrayList<QuorateClient>();
    var threads = new ArrayList<Thread>();
    for (var node : cluster.nodes()) {
      var client =
          cluster
              .clientBuilder()
              .endpoints(node.address())
              .discover(false)
              .timeout(TIMEOUT)
              .build();
      clients.add(client);
      threads.add(repeat(() -> read(client.kv().async().withConsistency(Consistency.EVENTUAL))));
    }
    var atPrimary = clients.getFirst().kv().async();
    for (var level : List.of(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.SESSION)) {
      threads.add(repeat(() -> read(atPrimary.withConsistency(level))));
    }
    threads.add(repeat(() -> probe(atPrimary)));
    for (var writer = 1; writer <= WRITERS; writer++) {
      threads.add(write(atPrimary, writer));
    }
    awaitSeen(200);
    sleepRandomly(0, 500);
    var replicas = random.nextBoolean() ? List.of(2, 3) : List.of(3, 2);
    for (var replica : replicas) {
      cluster.node(replica).pause();
      sleepRandomly(0, 20);
    }
    if (mode.equals("async")) {
      awaitSeen(seen.size() + 100);
    }
    sleepRandomly(20, 500);
    primary.kill();
    stopped = true;
    clients.forEach(QuorateClient::close);
    for (var thread : threads) {
      thread.join();
    }
  }

  private void awaitSeen(int writes) {
    Await.until(
        writes + " writes are observed",
        Cluster.TIMEOUT,
        () -> seen.size() >= writes,
        () -> seen.size() + " observed; last failure: " + lastFailure);
  }

  private void sleepRandomly(int minMs, int maxMs) throws InterruptedException {
    Thread.sleep(random.nextInt(minMs, maxMs));
  }

  private Thread repeat(Supplier<CompletableFuture<?>> call) {
    return Thread.ofVirtual()
        .start(() -> {
          while (!stopped) {
            call.get().exceptionally(failure -> null).join();
          }
        });
  }

  /**
   * Starts a writer thread that alternates between creating a new key and updating the shared key
   * that the reader threads poll.
   */
  private Thread write(AsyncKv kv, int writer) {
    return Thread.ofVirtual()
        .start(() -> {
          var permits = new Semaphore(IN_FLIGHT);
          for (var number = 1; !stopped; number++) {
            var token = "<%d.%d>".formatted(writer, number);
            permits.acquireUninterruptibly();
            var put =
                number % 2 == 0
                    ? kv.put("shared/" + writer, token)
                    : kv.put(Bytes.utf8(token), EMPTY_VALUE, PutOptions.defaults().ifAbsent());
            if (number % 2 == 1) {
              lastKey.set(token);
            }
            var _ =
                put.whenComplete((done, failure) -> {
                  permits.release();
                  if (failure == null) {
                    seen.add(token);
                  } else {
                    lastFailure = failure.toString();
                  }
                });
          }
        });
  }

  private CompletableFuture<?> read(AsyncKv kv) {
    var keys = IntStream.rangeClosed(1, WRITERS).mapToObj(i -> Bytes.utf8("shared/" + i)).toList();
    return kv.multiGet(keys)
        .thenAccept(found ->
            found.kvs().forEach(entry -> entry.ifPresent(pair -> seen.add(pair.value().utf8()))));
  }

  /**
   * Sends a put-if-absent for the most recently created key. If the precondition fails, the client
   * has learned that the key exists, so the write that created the key counts as observed.
   */
  private CompletableFuture<?> probe(AsyncKv kv) {
    var key = lastKey.get();
    return kv.put(Bytes.utf8(key), Bytes.utf8("probe"), PutOptions.defaults().ifAbsent())
        .handle((done, failure) -> {
          var cause = failure == null || failure.getCause() == null ? failure : failure.getCause();
          if (cause instanceof PreconditionFailedException) {
            seen.add(key);
          }
          return done;
        });
  }

  /**
   * Returns the unique markers of all test writes found in the replicas' logs. Kills the replicas
   * first, so that log entries still in flight from the primary are not counted.
   */
  private static Set<String> replicatedTokens(Cluster cluster) throws IOException {
    var replicas = List.of(cluster.node(2), cluster.node(3));
    replicas.forEach(ClusterNode::kill);
    var replicated = new TreeSet<String>();
    for (var replica : replicas) {
      for (var file : logFiles(replica.group())) {
        var text = Files.readString(file, StandardCharsets.ISO_8859_1);
        TOKEN.matcher(text).results().forEach(token -> replicated.add(token.group()));
      }
    }
    return replicated;
  }

  private static List<Path> logFiles(Path group) throws IOException {
    try (var files = Files.walk(group)) {
      return files.filter(file -> file.getFileName().toString().startsWith("log_")).toList();
    }
  }

  /**
   * Runs the test rounds. Exits with status 1 if a write that a client observed was lost, or 2 if
   * the arguments are invalid.
   */
  public static void main(String[] arguments) throws Exception {
    var options = ScriptOptionParser.parse(arguments, OPTIONS);
    var seed = Long.parseLong(options.getOrDefault("--seed", Long.toString(TestSeed.value())));
    var rounds = Integer.parseInt(options.getOrDefault("--rounds", "100"));
    var failedRounds = 0;
    for (var i = 0; i < rounds; i++) {
      var outcome = round(seed + i, options.getOrDefault("--mode", "semi-sync"));
      TestLog.line(
          "--seed %d: %d writes observed, %d of them lost %s",
          seed + i,
          outcome.seen(),
          outcome.vanished().size(),
          outcome.vanished().stream().limit(5).toList());
      failedRounds += outcome.vanished().isEmpty() ? 0 : 1;
    }
    TestLog.line("%d rounds, %d of which lost an observed write", rounds, failedRounds);
    System.exit(failedRounds == 0 ? 0 : 1);
  }
}
