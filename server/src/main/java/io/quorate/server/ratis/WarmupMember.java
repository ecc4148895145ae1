package io.quorate.server.ratis;

import io.quorate.command.Entry;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.ratis.workaround.DurableAppendInterceptor;
import io.quorate.server.ratis.workaround.FollowerLog;
import io.quorate.server.security.PeerVerifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.NOPLogger;

/**
 * One voter of the temporary in-process Raft group ({@link WarmupGroup}) that warms up the JVM's
 * failover code. It supports only proposing entries and starting elections, and its membership
 * never changes. Thread-safe.
 */
public final class WarmupMember implements Consensus {
  private final RaftServerHost host;
  private final RaftServer server;
  private final GroupSpec spec;
  private final RaftAdminRequestFactory requests;
  private final ElectionControl electionControl;
  private final PendingEntries entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));

  private WarmupMember(RaftServerHost host, GroupSpec spec, DurableAppendInterceptor appends) {
    RaftGroupId group = RaftServerHost.id(spec);
    this.host = host;
    this.server = host.server();
    this.spec = spec;
    this.requests = new RaftAdminRequestFactory(host.self(), group);
    this.electionControl =
        new RatisElectionControl(server, group, this::division, appends, id -> {}, () -> true);
  }

  static WarmupMember start(
      String id,
      GroupSpec spec,
      RaftSettings settings,
      StateMachineHost host,
      PeerVerifier verifier)
      throws IOException {
    var self = new WarmupMember[1];
    DurableAppendInterceptor appends =
        new DurableAppendInterceptor(FollowerLog.of(() -> division(self[0])), NOPLogger.NOP_LOGGER);
    RaftServerHost ratis = new RaftServerHost(id, settings, verifier);
    self[0] = new WarmupMember(ratis, spec, appends);
    try {
      ratis.start();
      ratis.register(
          RaftServerHost.id(spec),
          new RaftServerHost.HostedGroup(
              settings,
              host,
              new ReplicationTracker(Runnable::run),
              _ -> Optional.empty(),
              new RaftFence(),
              () -> false,
              List.of(appends)));
      LocalRaftMember.join(
          ratis.open(self[0].requests.addGroup(spec.voters(), spec.learners()), true));
    } catch (IOException | RuntimeException e) {
      ratis.close();
      throw e;
    }
    return self[0];
  }

  private static RaftServer.@Nullable Division division(@Nullable WarmupMember member) {
    return member == null ? null : member.division();
  }

  private RaftServer.Division division() {
    try {
      return server.getDivision(RaftServerHost.id(spec));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String self() {
    return host.self();
  }

  @Override
  public GroupSpec origin() {
    return spec;
  }

  @Override
  public Leadership leadership() {
    DivisionInfo info = division().getInfo();
    RaftPeerId leader = info.getLeaderId();
    return new Leadership(
        RaftPeerConverter.role(info.getCurrentRole()),
        info.getCurrentTerm(),
        leader == null ? "" : leader.toString(),
        info.isLeaderReady());
  }

  @Override
  public boolean isBecomingLeader() {
    Leadership now = leadership();
    return now.isLeader() && !now.ready();
  }

  @Override
  public Membership membership() {
    Set<String> voters =
        spec.voters().stream().map(PeerAddress::id).collect(Collectors.toUnmodifiableSet());
    return new Membership(voters, Set.of(), Set.of(), List.copyOf(spec.voters()));
  }

  @Override
  public long configurationIndex() {
    return division().getRaftConf().getLogEntryIndex();
  }

  @Override
  public long commitIndex() {
    return division().getRaftLog().getLastCommittedIndex();
  }

  @Override
  public Duration minElectionTimeout() {
    return Duration.ofSeconds(1);
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    CompletableFuture<CommittedEntry> result = entries.add();
    entries.submit(division(), entry, result);
    return result;
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    // No notification is needed, because warm-up callers poll for leadership changes.
  }

  public ElectionControl electionControl() {
    return electionControl;
  }

  void close() throws IOException {
    host.close();
  }
}
