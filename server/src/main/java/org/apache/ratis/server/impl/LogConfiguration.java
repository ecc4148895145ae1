package org.apache.ratis.server.impl;

import io.quorate.cluster.AppliedConfiguration;
import io.quorate.engine.Engine;
import io.quorate.server.ratis.workaround.PrivateField;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Derives a member's Raft configuration from its own state and log. It is the last configuration in
 * the log, committed or not, and otherwise the state's (Raft dissertation, sections 4.1 and 5.1).
 * If there is none, or if it precedes the current epoch, the epoch's initial members apply.
 *
 * <p>This class replaces the bookkeeping of Ratis 3.3.1, which forgets the configurations in a
 * request that truncates the log, and those that follow a repeated request. It is in Ratis' package
 * because the overridden methods are not public. Any thread may read the configuration, and all
 * changes are made under the member's lock.
 *
 * <p>Tested by {@code LogConfigurationTest}.
 */
public final class LogConfiguration extends ConfigurationManager {
  /** The request that the current thread is passing to Ratis, until Ratis accepts it. */
  private static final ThreadLocal<@Nullable Append> OFFERED = new ThreadLocal<>();

  /**
   * The candidate whose vote request the current thread is passing to Ratis, if its log is newer
   * than the member's.
   */
  private static final ScopedValue<RaftPeerId> NEWER_CANDIDATE = ScopedValue.newInstance();

  private final RaftServerImpl server;
  private final RaftLogBase log;
  private final Engine state;

  private volatile RaftConfigurationImpl current;
  private Epoch epoch;

  /** The last request that changed the configuration. */
  private @Nullable Append lastChange;

  private @Nullable Scan lastScan;

  /**
   * The start of an epoch.
   *
   * @param members the initial members, with the role LISTENER for learners
   * @param term the lowest term of the epoch, which precedes that of its first leader
   */
  public record Epoch(Collection<RaftPeer> members, long term) {
    /**
     * Returns the configuration of a member, given the last configuration entry that follows its
     * state.
     */
    public RaftConfiguration derive(Engine state, Optional<LogEntryProto> unapplied)
        throws IOException {
      if (unapplied.isPresent()) {
        return after(unapplied.get());
      }
      Optional<AppliedConfiguration> applied = state.configuration();
      return applied.isPresent() ? after(toEntry(applied.get())) : initial();
    }

    private RaftConfigurationImpl initial() {
      Map<Boolean, List<RaftPeer>> voters =
          members.stream()
              .collect(
                  Collectors.partitioningBy(
                      peer -> peer.getStartupRole() != RaftPeerRole.LISTENER));
      return RaftConfigurationImpl.newBuilder()
          .setConf(voters.get(true), voters.get(false))
          .build();
    }

    /** Returns the configuration of a member whose last configuration entry is the given one. */
    private RaftConfigurationImpl after(LogEntryProto entry) {
      if (entry.getTerm() < term) {
        return initial();
      }
      // A leader replicates to the learners of both sides. A promoted learner that is elected under
      // the joint configuration would therefore replicate to itself.
      var withoutOldLearners = entry.toBuilder();
      withoutOldLearners.getConfigurationEntryBuilder().clearOldListeners();
      return (RaftConfigurationImpl) LogProtoUtils.toRaftConfiguration(withoutOldLearners.build());
    }
  }

  /**
   * The last configuration among the unapplied entries up to {@code end}. It stays valid while the
   * log contains that entry, by the Log Matching Property.
   */
  private record Scan(TermIndex end, Optional<LogEntryProto> configuration) {}

  private static final class Append {
    /** The entries of the request, or an empty list once Ratis has appended or rejected them. */
    volatile List<LogEntryProto> entries;

    Append(List<LogEntryProto> entries) {
      this.entries = entries;
    }
  }

  /** Supplies the parts of a request that Ratis does not pass on: its entries or its candidate. */
  public static final class Interceptor implements ServerInterceptor {
    private final Supplier<RaftServer.@Nullable Division> division;

    public Interceptor(Supplier<RaftServer.@Nullable Division> division) {
      this.division = division;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        private @Nullable RequestVoteRequestProto vote;

        // A vote request is a unary call, whose handler gRPC invokes from this callback.
        @Override
        public void onHalfClose() {
          if (vote != null
              && division.get() instanceof RaftServerImpl member
              && isNewer(vote, member)) {
            ScopedValue.where(
                    NEWER_CANDIDATE, RaftPeerId.valueOf(vote.getServerRequest().getRequestorId()))
                .run(super::onHalfClose);
          } else {
            super.onHalfClose();
          }
        }

        @Override
        public void onMessage(Q message) {
          vote = message instanceof RequestVoteRequestProto request ? request : null;
          var append =
              new Append(
                  message instanceof AppendEntriesRequestProto request
                      ? request.getEntriesList()
                      : List.of());
          OFFERED.set(append);
          try {
            super.onMessage(message);
          } finally {
            OFFERED.set(null);
            append.entries = List.of();
          }
        }
      };
    }
  }

  private static boolean isNewer(RequestVoteRequestProto candidate, RaftServerImpl member) {
    return member.isRunning()
        && ServerState.compareLog(
                member.getState().getLastEntry(),
                TermIndex.valueOf(candidate.getCandidateLastEntry()))
            < 0;
  }

  private LogConfiguration(RaftServerImpl server, RaftLogBase log, Engine state, Epoch epoch) {
    super(server.getId(), epoch.initial());
    this.server = server;
    this.log = log;
    this.state = state;
    this.epoch = epoch;
    this.current = epoch.initial();
  }

  /** Takes over the configuration of a member that has opened its log, but has no role yet. */
  public static void install(RaftServer.Division division, RaftLog log, Engine state, Epoch epoch) {
    var server = (RaftServerImpl) division;
    var configuration = new LogConfiguration(server, (RaftLogBase) log, state, epoch);
    PrivateField.CONFIGURATIONS.set(server.getState(), configuration);
    configuration.enter(epoch);
  }

  /** Returns the instance that was installed in a member. */
  public static LogConfiguration of(RaftServer.Division division) {
    return (LogConfiguration)
        PrivateField.CONFIGURATIONS.get(((RaftServerImpl) division).getState());
  }

  /** Derives the configuration for another epoch. The log must not be changing. */
  public void enter(Epoch next) {
    synchronized (server) {
      epoch = next;
      use(deriveBefore(Long.MAX_VALUE));
    }
  }

  /**
   * Returns whether the configuration is that of an accepted request whose entries may not be in
   * the log yet. The caller must hold the member's lock.
   */
  public boolean isChanging() {
    return lastChange != null && !lastChange.entries.isEmpty();
  }

  /**
   * Derives the configuration again, and returns the previous one if it was wrong. The caller must
   * hold the member's lock, and {@link #isChanging} must be false.
   */
  public Optional<RaftConfiguration> rebuild() {
    RaftConfigurationImpl previous = current;
    RaftConfigurationImpl derived = deriveBefore(Long.MAX_VALUE);
    // Ratis compares only the index and the voters.
    if (derived.equals(previous) && learners(derived).equals(learners(previous))) {
      return Optional.empty();
    }
    use(derived);
    return Optional.of(previous);
  }

  private static Set<RaftPeer> learners(RaftConfiguration configuration) {
    return Set.copyOf(configuration.getCurrentPeers(RaftPeerRole.LISTENER));
  }

  /**
   * Returns the configuration. While Ratis decides on a vote, a candidate with a newer log counts
   * as a voter, because this member may lack the entry that made it one (Raft dissertation, section
   * 4.1).
   */
  @Override
  synchronized RaftConfigurationImpl getCurrent() {
    RaftConfigurationImpl own = current;
    if (!NEWER_CANDIDATE.isBound()
        || own.containsInConf(NEWER_CANDIDATE.get())
        || server.getInfo().isLeader()
        || server.getInfo().isListener()) {
      return own;
    }
    RaftPeer candidate = RaftPeer.newBuilder().setId(NEWER_CANDIDATE.get()).build();
    return RaftConfigurationImpl.newBuilder()
        .setConf(Stream.concat(own.getCurrentPeers().stream(), Stream.of(candidate)).toList())
        .build();
  }

  @Override
  synchronized @Nullable RaftPeer getCurrentPeer() {
    return current.getPeer(server.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
  }

  /** Adopts a configuration that this member has just appended as the leader, and no other. */
  @Override
  synchronized void addConfiguration(RaftConfiguration configuration) {
    if (server.getInfo().isLeader() && Thread.holdsLock(server)) {
      current = (RaftConfigurationImpl) configuration;
    }
  }

  /**
   * Adopts the configuration that the log will have after the offered request. Ratis first calls
   * this method under the member's lock, when it has accepted the request. Its later calls, one for
   * each entry that it truncates, are ignored.
   */
  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized") // Readers must not wait for the log.
  void removeConfigurations(long firstIndex) {
    Append append = OFFERED.get();
    OFFERED.set(null);
    if (append == null) {
      return;
    }
    long firstNew = Long.MAX_VALUE;
    LogEntryProto lastNew = null;
    for (LogEntryProto entry : append.entries) {
      if (entry.getIndex() < firstNew && !log.contains(TermIndex.valueOf(entry))) {
        firstNew = entry.getIndex();
      }
      if (entry.getIndex() >= firstNew && entry.hasConfigurationEntry()) {
        lastNew = entry;
      }
    }
    if (lastNew != null || current.getLogEntryIndex() >= firstNew) {
      lastChange = append;
      use(lastNew != null ? epoch.after(lastNew) : deriveBefore(firstNew));
    }
  }

  private void use(RaftConfigurationImpl configuration) {
    server.getServerRpc().addRaftPeers(configuration.getAllPeers(RaftPeerRole.FOLLOWER));
    server.getServerRpc().addRaftPeers(learners(configuration));
    current = configuration;
  }

  /** Returns the configuration that follows from the state and the entries below an index. */
  private RaftConfigurationImpl deriveBefore(long end) {
    try {
      return (RaftConfigurationImpl) epoch.derive(state, lastUnappliedBefore(end));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the Raft configuration", e);
    }
  }

  private Optional<LogEntryProto> lastUnappliedBefore(long end) throws IOException {
    // The lock keeps the entries from being purged after the applied index has been read.
    try (var _ = log.readLock()) {
      long start = state.applied().index() + 1;
      Optional<LogEntryProto> found = Optional.empty();
      // Continue the last scan, because the self-check would otherwise read a backlog repeatedly.
      Scan scan = lastScan;
      if (scan != null
          && scan.end.getIndex() >= start
          && scan.end.getIndex() < end
          && log.contains(scan.end)) {
        start = scan.end.getIndex() + 1;
        found = scan.configuration;
      }
      List<LogEntryHeader> headers = List.of(log.getEntries(start, Math.max(start, end)));
      for (LogEntryHeader header : headers.reversed()) {
        if (header.getLogEntryBodyCase() == LogEntryBodyCase.CONFIGURATIONENTRY) {
          found = Optional.of(log.get(header.getIndex()));
          break;
        }
      }
      if (!headers.isEmpty()) {
        lastScan = new Scan(headers.getLast().getTermIndex(), found);
      }
      return found;
    }
  }

  private static LogEntryProto toEntry(AppliedConfiguration applied) throws IOException {
    return LogEntryProto.newBuilder()
        .setTerm(applied.position().term())
        .setIndex(applied.position().index())
        .setConfigurationEntry(RaftConfigurationProto.parseFrom(applied.members().array()))
        .build();
  }
}
