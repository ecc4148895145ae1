package io.quorate.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.TooLargeException;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.TuningConstants;
import io.quorate.server.request.write.WriteValidator;
import io.quorate.server.rpc.Dialer;
import io.quorate.session.SessionInfo;
import io.quorate.store.ColumnFamily;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends sequences of raw writes through the leader's validation to three engines. No sequence may
 * fail an entry, make the engines differ, store anything that cannot be read, or exceed the bounds
 * on a session or a reply.
 *
 * <p>Each run starts with empty engines, and enables a random subset of the operations (Groce et
 * al., "Swarm Testing", 2012). With {@code -Dquorate.minutes=N}, runs continue for that long.
 */
class SequenceFuzzerTest {
  private static final int REQUESTS_PER_RUN = 4000;
  private static final int TRIAL_LINKS = 4;
  private static final long BYTES_PER_RUN = 96 << 20;
  private static final WriteValidator VALIDATOR = new WriteValidator(Limits.VALUE_BYTES);

  /** How often each kind of operation was applied without a rejection. */
  private final Map<String, Long> successes = new TreeMap<>();

  @TempDir Path directory;

  @Test
  @Timeout(value = 12, unit = TimeUnit.HOURS)
  void noSequenceOfWritesHarmsTheEngine() {
    long seed = TestSeed.value();
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("quorate.minutes", 0)).toNanos();
    int minRuns = Integer.getInteger("quorate.runs", TestScale.of(2, 12, 200));
    int runs = 0;
    for (; runs < minRuns || System.nanoTime() - end < 0; runs++) {
      var run = new Run(new SplittableRandom(seed + runs));
      try (run) {
        run.execute();
      } catch (Exception | AssertionError | StackOverflowError e) {
        throw new AssertionError(
            "run %d failed; repeat it with -Dquorate.seed=%d -Dquorate.runs=1. %s"
                .formatted(runs + 1, seed + runs, run.describeEntry()),
            e);
      }
    }
    System.out.println(runs + " runs applied " + successes);
    if (runs >= 12) {
      assertEquals(
          Operation.getDescriptor().getOneofs().getFirst().getFields().size(),
          successes.size(),
          "kinds applied");
    }
  }

  private final class Run implements AutoCloseable {
    private final SplittableRandom random;
    private final Replicas replicas;
    private final Engine leader;
    private final References references = new References();
    private final Set<Long> sessions = new LinkedHashSet<>();
    private final Set<RequestId> idempotencyKeys = new LinkedHashSet<>();
    private final List<FieldDescriptor> kinds = new ArrayList<>();
    private final List<ProposedCommand> pending = new ArrayList<>();
    private final int maxResults;
    private final long swarm;
    private OperationResult lastResult = OperationResult.getDefaultInstance();
    private long pendingBytes;
    private long totalBytes;
    private int requests;
    private long term = 1;
    private long timeMs = 1_700_000_000_000L;

    Run(SplittableRandom random) {
      this.random = random;
      this.replicas = new Replicas(directory.resolve("run"), random.split());
      this.leader = replicas.running;
      this.swarm = random.nextLong();
      this.maxResults = pick(4, 64, 4096, 4096);
      for (FieldDescriptor kind : Operation.getDescriptor().getOneofs().getFirst().getFields()) {
        // Transactions have many more forms than any other operation.
        int weight = pick(0, 1, 1, 4) * (kind.getName().equals("transaction") ? 4 : 1);
        for (int i = 0; i < weight; i++) {
          kinds.add(kind);
        }
      }
    }

    void execute() throws IOException {
      configure();
      while (requests < REQUESTS_PER_RUN && totalBytes < BYTES_PER_RUN) {
        switch (random.nextInt(60)) {
          case 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 -> chain();
          case 10, 11, 12, 13 -> proposeAsLeader();
          case 14 -> advanceTime();
          case 15, 16, 17, 18, 19 -> send(random.nextLong(), prerequisites(), requester());
          default -> send(random.nextLong(), kinds, requester());
        }
        if (random.nextInt(4) == 0) {
          commit();
        }
      }
      commit();
      replicas.checkRecords(references, sessions, idempotencyKeys);
      expireEverything();
    }

    /** Checks that nothing that is recorded for retries outlives its expiry. */
    private void expireEverything() throws IOException {
      timeMs += 2 * Limits.LOGGED_LEASE_TTL_MAX_MS;
      for (int round = 0; round < 1000 && nextExpiryMs() != Long.MAX_VALUE; round++) {
        queue(ProposedCommand.of(new Command.ExpireLeases(Limits.KEYS_PER_CHUNK)), 64);
        queue(ProposedCommand.of(new Command.ExpireSessions(Limits.KEYS_PER_CHUNK)), 64);
        queue(ProposedCommand.of(new Command.ExpireIdempotencyKeys(Limits.KEYS_PER_CHUNK)), 64);
        commit();
      }
      assertEquals(Long.MAX_VALUE, nextExpiryMs(), "the next expiry");
      assertEquals(List.of(), Replicas.records(leader, ColumnFamily.SESSION));
    }

    private long nextExpiryMs() {
      return Math.min(
          leader.nextLeaseExpiryMs(),
          Math.min(leader.nextSessionExpiryMs(), leader.nextIdempotencyExpiryMs()));
    }

    /** Returns the operations that create what the others refer to. */
    private static List<FieldDescriptor> prerequisites() {
      return Operation.getDescriptor().getOneofs().getFirst().getFields().stream()
          .filter(kind -> kind.getName().matches("open_.*|create_.*|.*_grant|set_alias"))
          .toList();
    }

    /**
     * Repeats a few requests, within one entry or across many. Most chains end after a trial, but
     * one continues if its results grow, because it may be building something up.
     */
    private void chain() throws IOException {
      long[] seeds = random.longs(pick(1, 1, 1, 2, 3)).toArray();
      Requester requester = requester();
      int growths = 0;
      for (int link = 0; link < TRIAL_LINKS; link++) {
        int before = lastResult.getSerializedSize();
        if (!sendLink(seeds, requester)) {
          return;
        }
        commit();
        if (lastResult.hasRejected()) {
          return;
        }
        growths += link > 0 && lastResult.getSerializedSize() > before ? 1 : 0;
      }
      int links = growths > 1 || random.nextInt(25) == 0 ? pick(70, 70, 300) : 0;
      int linksPerEntry = pick(1, 1, 7, 512);
      for (int link = 1; link <= links && totalBytes < BYTES_PER_RUN; link++) {
        var _ = sendLink(seeds, requester);
        if (link % linksPerEntry == 0) {
          commit();
        }
      }
    }

    private boolean sendLink(long[] seeds, Requester requester) throws IOException {
      boolean accepted = false;
      for (long seed : seeds) {
        accepted |= send(seed, kinds, requester);
      }
      return accepted;
    }

    private Requester requester() {
      return switch (random.nextInt(6)) {
        case 0 -> Requester.of("alice", true);
        case 1 -> Requester.of("bob", true);
        case 2 -> Requester.of("alice", false);
        default -> Requester.NONE;
      };
    }

    /** Validates a request as the leader does, and queues it. Returns whether it was valid. */
    private boolean send(long seed, List<FieldDescriptor> choices, Requester requester)
        throws IOException {
      WriteRequest generated = new RequestGenerator(seed, swarm, references).write(choices);
      requests++;
      ProposedCommand proposed;
      try {
        var bytes = generated.toByteString();
        var _ = DecodedSizeEstimator.objects(WriteRequest.getDescriptor(), bytes.newCodedInput());
        proposed = VALIDATOR.decode(WriteRequest.parseFrom(bytes)).by(requester);
      } catch (IOException | RequestException refused) {
        return false;
      }
      if (proposed.operation().hasOpenSession()) {
        // The leader replaces the client's session ID.
        var open = proposed.operation().toBuilder();
        open.getOpenSessionBuilder().setSessionId(random.nextLong(1, Long.MAX_VALUE));
        proposed = proposed.withCommand(new Command.ClientOperation(open.build()));
      }
      queue(proposed, generated.getSerializedSize());
      return true;
    }

    private void queue(ProposedCommand proposed, int bytes) throws IOException {
      if (pendingBytes + bytes > TuningConstants.ENTRY_BYTES
          || pending.size() == Limits.ENTRY_COMMANDS) {
        commit();
      }
      pending.add(proposed);
      pendingBytes += bytes;
      totalBytes += bytes;
    }

    private void proposeAsLeader() throws IOException {
      int limit = pick(1, 3, Limits.KEYS_PER_CHUNK);
      try {
        Command command =
            switch (random.nextInt(9)) {
              case 0 -> new Command.ExpireLeases(limit);
              case 1 -> new Command.ExpireKeys(limit);
              case 2 -> new Command.ExpireSessions(limit);
              case 3 -> new Command.ExpireIdempotencyKeys(limit);
              case 4 -> new Command.DeleteDropped(limit);
              case 5, 6 -> new Command.MaintainIndexes(limit);
              case 7 -> new Command.DigestMark();
              default ->
                  new Command.ChangeAuth(
                      new RequestGenerator(random.nextLong(), swarm, references).authChange());
            };
        queue(ProposedCommand.of(command), 64);
      } catch (InvalidCommandException refused) {
        // Only a change of the access control policy comes from a client.
      }
    }

    private void advanceTime() throws IOException {
      commit();
      timeMs += pick(500, 500, 500, 1000, 1000, 1000, 2000, 60_000, 3_700_000);
      if (random.nextInt(10) == 0) {
        term += random.nextBoolean() ? 1 : TermHistory.TERMS_PER_EPOCH;
        references.epoch = TermHistory.epochOf(term);
      }
      if (random.nextInt(10) == 0) {
        configure();
      }
    }

    private void configure() throws IOException {
      var settings =
          new Command.Configure(
                  pick(100, 1_000_000),
                  pick(1 << 20, 256 << 20, 256 << 20),
                  pick(10_000, 86_400_000),
                  pick(10_000, 86_400_000, 86_400_000),
                  maxResults,
                  pick(300, 4000, 8 << 20, 8 << 20))
              .withFlags(random.nextInt(8) == 0, random.nextBoolean(), random.nextBoolean());
      queue(ProposedCommand.of(settings), 64);
    }

    private void commit() throws IOException {
      if (pending.isEmpty()) {
        return;
      }
      timeMs += random.nextInt(3);
      long base = leader.revisionBase(term, timeMs, 0);
      var entry = new Entry(Entry.VERSION, timeMs, timeMs, pending, random.nextInt(8) == 0, base);
      byte[] encoded = encode(entry);
      if (encoded.length > 0) {
        assertTrue(encoded.length < (4 << 20) - 100, "Ratis would refuse " + encoded.length);
        List<AppliedCommand> results = replicas.apply(term, entry, encoded);
        long bytes = results.stream().mapToLong(it -> it.result().getSerializedSize()).sum();
        assertTrue(bytes < 3L * Limits.ENTRY_BYTES, "the results of the entry have " + bytes);
        for (int i = 0; i < results.size(); i++) {
          observe(pending.get(i), results.get(i));
        }
        checkSessions();
      }
      references.revision = leader.revision();
      references.nextChange = leader.operations() + 1;
      pending.clear();
      pendingBytes = 0;
    }

    /** Returns the encoded entry, or nothing if the leader would refuse to submit it. */
    private byte[] encode(Entry entry) {
      try {
        return EntryCodec.encode(entry);
      } catch (TooLargeException e) {
        assertEquals(1, pending.size(), "commands that were refused together");
        return new byte[0];
      }
    }

    private void observe(ProposedCommand proposed, AppliedCommand applied) throws IOException {
      var frame = ServerFrame.newBuilder();
      frame.addRepliesBuilder().getWriteBuilder().setResult(applied.result());
      byte[] reply = frame.build().toByteArray();
      assertTrue(reply.length < Dialer.MAX_FRAME_BYTES / 2, "a reply has " + reply.length);
      var _ = ServerFrame.parseFrom(reply);
      totalBytes += reply.length;

      lastResult = applied.result();
      references.learn(proposed.sessionId(), lastResult);
      if (applied.result().hasSession()) {
        sessions.add(applied.result().getSession().getSessionId());
      }
      RequestId id = proposed.requestId();
      if (id != null && proposed.idempotencyKey() != null) {
        idempotencyKeys.add(id);
      }
      if (proposed.command() instanceof Command.ClientOperation(Operation operation)
          && !applied.result().hasRejected()) {
        successes.merge(operation.getKindCase().name(), 1L, Long::sum);
      }
    }

    /** A node loads all results of a session at once, so their number must be bounded. */
    private void checkSessions() {
      if (random.nextInt(20) == 0) {
        try (StateView view = leader.view()) {
          for (int back = 0; back < 4; back++) {
            int results =
                view.session(references.session(back)).map(SessionInfo::results).orElse(0);
            assertTrue(
                results <= 3 * maxResults + Limits.REPLAYED_REQUESTS + 1,
                "a session has %d results, but its limit is %d".formatted(results, maxResults));
          }
        }
      }
    }

    String describeEntry() {
      String text = pending.toString().replaceAll("\\s+", " ").replaceAll("(\\S{40})\\S+", "$1...");
      return "The applied index is %d, and the last entry has %d commands: %s"
          .formatted(
              leader.applied().index(),
              pending.size(),
              text.substring(0, Math.min(text.length(), 3000)));
    }

    private int pick(int... choices) {
      return choices[random.nextInt(choices.length)];
    }

    @Override
    public void close() {
      replicas.close();
    }
  }
}
