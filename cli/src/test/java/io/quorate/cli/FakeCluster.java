package io.quorate.cli;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.WriteRequest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Three fake nodes that serve the client protocol on real sockets and share one {@link FakeStore}.
 * The initial leader is n1.
 */
public final class FakeCluster implements AutoCloseable {
  private final FakeStore store = new FakeStore();
  private final FakeAdmin admin = new FakeAdmin(this);
  private final FakeWatch watch = new FakeWatch();
  private final List<Server> servers = new ArrayList<>();
  private final Map<String, ByteString> corruptValues = new ConcurrentHashMap<>();
  private volatile Function<Request, Optional<Error>> failure = request -> Optional.empty();

  public FakeCluster() {
    for (var name : List.of("n1", "n2", "n3")) servers.add(start(name));
  }

  private Server start(String name) {
    try {
      return NettyServerBuilder.forAddress(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .addService(new FakeKv(this, name))
          .addService(admin.servedBy(name))
          .addService(watch)
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public FakeWatch watch() {
    return watch;
  }

  FakeStore store() {
    return store;
  }

  /** Returns the administration service, through which tests change the reported cluster status. */
  public FakeAdmin admin() {
    return admin;
  }

  /**
   * Installs a function that injects failures. The function returns an error to fail a request, or
   * empty to let the request proceed.
   */
  public void failWith(Function<Request, Optional<Error>> injector) {
    failure = injector;
  }

  Optional<Error> failure(Request request) {
    return failure.apply(request);
  }

  /**
   * Applies a write directly to the store, to simulate a write that took effect although its client
   * received an error.
   */
  public void apply(WriteRequest write) {
    store.write(write.getSessionId(), write.getSequence(), write.getOperation());
  }

  /** Makes one node return the given value for a key from now on. */
  public void corrupt(String node, String key, String value) {
    corruptValues.put(node + "/" + key, ByteString.copyFromUtf8(value));
  }

  GetResult get(String node, ByteString key) {
    var stored = store.get(key);
    var corruptValue = corruptValues.get(node + "/" + key.toStringUtf8());
    if (corruptValue == null) return stored;
    return GetResult.newBuilder()
        .setFound(true)
        .setKv(stored.getKv().toBuilder().setValue(corruptValue))
        .build();
  }

  public String address(int i) {
    return "127.0.0.1:" + servers.get(i).getPort();
  }

  Topology topology(String self) {
    var topology =
        Topology.newBuilder().setTerm(3).setLeader(address(0)).setSelf(self.replace("n", "id-"));
    for (var i = 0; i < servers.size(); i++) {
      topology.addNodes(
          TopologyNode.newBuilder()
              .setName("n" + (i + 1))
              .setAddress(address(i))
              .setVoter(true)
              .setServing(true)
              .setRegion("region-" + (i + 1))
              .setId("id-" + (i + 1)));
    }
    return topology.build();
  }

  public String endpoints() {
    return address(0) + "," + address(1) + "," + address(2);
  }

  /** Runs one command line against this cluster. */
  public CliResult run(String... args) {
    return run(new byte[0], args);
  }

  /** Runs one command line against this cluster, with the given bytes on stdin. */
  public CliResult run(byte[] in, String... args) {
    return CliResult.of(Map.of("QUORATE_ENDPOINTS", endpoints()), in, args);
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
    store.close();
  }

  /** The exit code, stdout and stderr of a command. */
  public record CliResult(int code, String out, String err) {
    /** Runs one command line with the given environment and stdin. Does not require a cluster. */
    public static CliResult of(Map<String, String> environment, byte[] in, String... args) {
      var out = new ByteArrayOutputStream();
      var err = new ByteArrayOutputStream();
      var terminal =
          new Terminal(
              new ByteArrayInputStream(in),
              new PrintStream(out, true, StandardCharsets.UTF_8),
              new PrintStream(err, true, StandardCharsets.UTF_8),
              environment,
              false);
      var code = Main.run(terminal, args);
      return new CliResult(
          code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    public static CliResult of(String... args) {
      return of(Map.of(), new byte[0], args);
    }

    @Override
    public String toString() {
      return "exit code " + code + "\nstdout: " + out + "\nstderr: " + err;
    }
  }
}
