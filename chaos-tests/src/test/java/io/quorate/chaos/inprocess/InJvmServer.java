package io.quorate.chaos.inprocess;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Read;
import org.apache.ratis.util.TimeDuration;

/**
 * A Ratis server that replicates a single register and has Ratis' built-in linearizable reads
 * enabled.
 */
final class InJvmServer implements AutoCloseable {
  static final long ELECTION_TIMEOUT_MIN_MS = 150;

  private final RaftServer server;
  private final RaftGroup group;
  private final RegisterStateMachine register = new RegisterStateMachine();
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  private InJvmServer(RaftPeer self, RaftGroup group, Path directory, Duration maxElectionTimeout)
      throws IOException {
    this.group = group;
    this.server =
        RaftServer.newBuilder()
            .setServerId(self.getId())
            .setGroup(group)
            .setStateMachine(register)
            .setProperties(properties(self, directory, maxElectionTimeout))
            .build();
  }

  static InJvmServer start(
      RaftPeer self, RaftGroup group, Path directory, Duration maxElectionTimeout)
      throws IOException {
    var started = new InJvmServer(self, group, directory, maxElectionTimeout);
    started.server.start();
    return started;
  }

  private static RaftProperties properties(
      RaftPeer self, Path directory, Duration maxElectionTimeout) {
    var port = Integer.parseInt(self.getAddress().substring(self.getAddress().indexOf(':') + 1));
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(properties, port);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, ms(ELECTION_TIMEOUT_MIN_MS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, ms(maxElectionTimeout.toMillis()));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, ms(1_000));
    Read.setOption(properties, Read.Option.LINEARIZABLE);
    Read.setTimeout(properties, ms(1_000));
    return properties;
  }

  private static TimeDuration ms(long count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  String id() {
    return server.getId().toString();
  }

  RaftServer.Division division() {
    try {
      return server.getDivision(group.getGroupId());
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  boolean isLeader() {
    return division().getInfo().isLeader();
  }

  boolean isReadyLeader() {
    return division().getInfo().isLeaderReady();
  }

  long term() {
    return division().getInfo().getCurrentTerm();
  }

  long applied() {
    return division().getInfo().getLastAppliedIndex();
  }

  long commitIndex() {
    return division().getRaftLog().getLastCommittedIndex();
  }

  long lastIndex() {
    return division().getRaftLog().getLastEntryTermIndex().getIndex();
  }

  /** Returns the value that this server has applied, which may be stale. */
  String localValue() {
    return register.value();
  }

  CompletableFuture<RaftClientReply> write(String value) {
    return submit(value, RaftClientRequest.writeRequestType());
  }

  /** Reads the register with Ratis' built-in linearizable read. */
  CompletableFuture<RaftClientReply> ratisRead() {
    return submit("read", RaftClientRequest.readRequestType());
  }

  private CompletableFuture<RaftClientReply> submit(String text, RaftClientRequest.Type type) {
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(server.getId())
            .setGroupId(group.getGroupId())
            .setCallId(calls.incrementAndGet())
            .setMessage(Message.valueOf(text))
            .setType(type)
            .build();
    try {
      return server.submitClientRequestAsync(request);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
