package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.security.PeerVerifier;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A temporary Raft group of three voters that runs in this JVM on the loopback interface. Its
 * purpose is to warm up the JVM, so that the first real failover is fast. It has real logs and
 * elections, but its data is never read. Not thread-safe.
 */
public final class WarmupGroup implements AutoCloseable {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private final Path directory;
  private final List<WarmupMember> members = new ArrayList<>();

  /**
   * Starts the three members.
   *
   * @param directory the directory for the members' files, which is deleted now and again on close
   */
  public WarmupGroup(Path directory, PeerVerifier verifier) throws IOException {
    this.directory = directory;
    DurableFiles.deleteTree(directory);
    try {
      List<PeerAddress> peers = new ArrayList<>();
      for (String name : List.of("a", "b", "c")) {
        Files.createDirectories(directory.resolve(name));
        peers.add(
            new PeerAddress(name, name, "127.0.0.1:" + freePort(), "127.0.0.1:" + freePort(), ""));
      }
      GroupSpec group = GroupSpec.bootstrap(UUID.randomUUID().toString(), peers);
      for (PeerAddress peer : peers) {
        Host host = new Host(directory.resolve(peer.id()).resolve("state"));
        members.add(WarmupMember.start(peer.id(), group, settings(peer), host, verifier));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  public List<WarmupMember> members() {
    return List.copyOf(members);
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private RaftSettings settings(PeerAddress peer) {
    int port = Integer.parseInt(peer.raft().substring(peer.raft().lastIndexOf(':') + 1));
    Path raft = directory.resolve(peer.id()).resolve("raft");
    return settings(raft, port, ELECTION_TIMEOUT, ELECTION_TIMEOUT.dividedBy(4));
  }

  /**
   * Returns the Raft settings for one member of the JVM warm-up group, which listens on the
   * loopback interface and uses small buffers and log segments.
   */
  static RaftSettings settings(
      Path directory, int port, Duration electionTimeout, Duration heartbeatInterval) {
    return new RaftSettings(
        directory,
        "127.0.0.1",
        port,
        electionTimeout,
        electionTimeout.multipliedBy(2),
        electionTimeout.multipliedBy(2),
        heartbeatInterval,
        Duration.ofSeconds(10),
        Duration.ofSeconds(1),
        Duration.ofSeconds(30),
        1 << 20,
        1 << 16,
        2,
        1 << 22,
        1 << 19,
        false);
  }

  @Override
  public void close() throws IOException {
    IOException failure = null;
    for (WarmupMember member : members) {
      try {
        member.close();
      } catch (IOException e) {
        // Defer the exception, so that the remaining members are still closed.
        failure = e;
      }
    }
    members.clear();
    DurableFiles.deleteTree(directory);
    if (failure != null) {
      throw failure;
    }
  }

  /**
   * A minimal host for the state machine of a warm-up Raft member. It opens the storage engine and
   * ignores all Raft notifications.
   */
  record Host(Path state) implements StateMachineHost {
    @Override
    public Engine open() {
      return Engine.open(state, StoreOptions.SMALL);
    }

    @Override
    public void close(Engine engine) {
      engine.close();
    }

    @Override
    public CompletableFuture<?> fetchSnapshot(long firstIndex) {
      return CompletableFuture.failedFuture(new IOException("a warm-up group has no snapshots"));
    }

    @Override
    public void applied(TermIndex position, long nanos) {}

    @Override
    public void applyFailed(TermIndex position, Throwable cause) {}

    @Override
    public void leaderChanged(String leader) {}

    @Override
    public void leaderReady() {}

    @Override
    public void notLeader() {}

    @Override
    public void configurationChanged() {}

    @Override
    public void logFailed(Throwable cause) {}

    @Override
    public void divisionClosed() {}
  }
}
