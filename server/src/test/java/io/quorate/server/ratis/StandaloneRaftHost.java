package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.TestPorts;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.SnapshotTransfer;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A {@link RaftServerHost} and its {@link RatisGroup}s, which have the production interceptors but
 * are not part of a node. It is for tests that forge the requests of a {@link SimulatedLeader}, or
 * that replace the state. Other tests use the {@code Cluster} of the chaos-tests module.
 */
final class StandaloneRaftHost implements AutoCloseable {
  /** An election timeout that is longer than any test. */
  static final Duration NEVER = Duration.ofMinutes(5);

  final int port = TestPorts.next();
  final PeerAddress self;
  final RaftSettings settings;

  /** The state of the only group, unless the test supplies its own. */
  final LocalState state = new LocalState(Runnable::run);

  private final Path directory;
  private final CloseableStack resources = new CloseableStack();
  private final Ticker ticker = resources.add(new Ticker());
  private final RaftServerHost host;

  /** Opens the port of the member "a", which never campaigns unless it is the only voter. */
  StandaloneRaftHost(Path directory) throws IOException {
    this(directory, "a", NEVER);
  }

  StandaloneRaftHost(Path directory, String id, Duration electionTimeout) throws IOException {
    this.directory = directory;
    self = peer(id, port);
    settings =
        WarmupGroup.settings(
            directory.resolve("raft"), port, electionTimeout, electionTimeout.dividedBy(4));
    var verifier = PeerVerifier.withoutMembers(TransportSecurity.DISABLED);
    host = resources.add(new RaftServerHost(id, settings, verifier));
    host.start();
  }

  /** Returns this member for its own ID, and otherwise a member that is unreachable. */
  PeerAddress peer(String id) {
    return id.equals(self.id()) ? self : peer(id, 1);
  }

  private static PeerAddress peer(String id, int port) {
    return new PeerAddress(id, id, "127.0.0.1:1", "127.0.0.1:" + port, "");
  }

  GroupSpec voters(String... ids) {
    return GroupSpec.bootstrap(
        SimulatedLeader.GROUP.toString(), Stream.of(ids).map(this::peer).toList());
  }

  RatisGroup start(GroupSpec spec) throws IOException {
    var group = create(spec, this::openState);
    group.start();
    return group;
  }

  /** Creates a group without starting it. It cannot download snapshots. */
  RatisGroup create(GroupSpec spec, Supplier<Engine> source) {
    return create(spec, new StateMachineResources(state, source, new NoSnapshots(), false));
  }

  RatisGroup create(GroupSpec spec, StateMachineResources local) {
    var tracker = new ReplicationTracker(Runnable::run);
    var registry = new PeerAddressRegistry(List.of());
    return resources.add(new RatisGroup(host, settings, spec, local, tracker, registry, ticker));
  }

  Engine openState() {
    return Engine.open(directory.resolve("state"), StoreOptions.SMALL);
  }

  Path logDirectory() {
    return settings.storage().resolve(SimulatedLeader.GROUP.toString()).resolve("current");
  }

  /** Connects a leader to this member, until this host is closed. */
  SimulatedLeader leader(String id, long term) {
    return resources.add(new SimulatedLeader(id, term, self.id(), port));
  }

  @Override
  public void close() {
    resources.close();
  }

  static final class NoSnapshots implements SnapshotTransfer {
    @Override
    public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
      return CompletableFuture.failedFuture(new IOException("no snapshot is available"));
    }

    @Override
    public boolean isRetrying() {
      return false;
    }

    @Override
    public void installStaged() {}
  }
}
