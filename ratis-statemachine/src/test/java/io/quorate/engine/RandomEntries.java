package io.quorate.engine;

import io.quorate.TestOperations;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Relation;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Generates random log entries of all versions that are likely to conflict. They use few keys,
 * leases and sessions, repeat and delay sequence numbers, and advance cluster time. Lease and
 * session IDs are taken from the results of earlier entries.
 */
final class RandomEntries {
  private final Random random;
  private final int keys;
  private final List<Long> leases = new ArrayList<>(List.of(7L));
  private final List<Client> clients = new ArrayList<>();
  private long timeMs = 1_000;
  private long lastRevision;

  private static final class Client {
    final long session;
    long next = 1;
    long acknowledged;
    final List<ProposedCommand> sent = new ArrayList<>();

    Client(long session) {
      this.session = session;
    }
  }

  RandomEntries(Random random) {
    this(random, 24);
  }

  RandomEntries(Random random, int keys) {
    this.random = random;
    this.keys = keys;
  }

  Entry next() {
    timeMs += random.nextInt(10) == 0 ? random.nextInt(20_000) : random.nextInt(300);
    var commands = new ArrayList<ProposedCommand>();
    for (int i = 1 + random.nextInt(12); i > 0; i--) {
      commands.add(proposed());
    }
    return new Entry(timeMs, timeMs + 5, commands);
  }

  void observe(List<AppliedCommand> results) {
    for (AppliedCommand applied : results) {
      lastRevision = Math.max(lastRevision, applied.result().getRevision());
      var opened = applied.result().getSession();
      if (applied.result().hasSession()
          && clients.stream().noneMatch(known -> known.session == opened.getSessionId())) {
        clients.add(new Client(opened.getSessionId()));
      }
      if (applied.result().getLease().getLeaseId() > 0) {
        leases.add(applied.result().getLease().getLeaseId());
      }
    }
  }

  private ProposedCommand proposed() {
    if (clients.isEmpty() || random.nextInt(3) == 0) {
      return ProposedCommand.of(random.nextInt(8) == 0 ? internal() : operation());
    }
    Client client = clients.get(random.nextInt(clients.size()));
    if (!client.sent.isEmpty() && random.nextInt(4) == 0) {
      return client.sent.get(random.nextInt(client.sent.size()));
    }
    if (random.nextInt(4) == 0) {
      client.acknowledged = Math.max(client.acknowledged, client.next - 1 - random.nextInt(5));
    }
    long sequence = client.next++;
    if (random.nextInt(6) == 0) {
      client.next += random.nextInt(3);
    }
    var proposed = new ProposedCommand(client.session, sequence, client.acknowledged, operation());
    client.sent.add(proposed);
    return proposed;
  }

  private Command internal() {
    if (random.nextInt(4) == 0) {
      return new Command.ExpireKeys(1 + random.nextInt(3));
    }
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> new Command.ExpireLeases(1 + random.nextInt(6));
      case 3, 4 -> new Command.ExpireSessions(1 + random.nextInt(6));
      case 5 -> new Command.DigestMark();
      case 6 ->
          new Command.RegisterNode(
              "id" + random.nextInt(3),
              "n",
              "g",
              "r",
              "h",
              "v" + random.nextInt(9),
              "voter",
              false);
      default ->
          random.nextBoolean()
              ? new Command.ForgetNode("id" + random.nextInt(3), random.nextBoolean())
              : new Command.Noop();
    };
  }

  ClientOperation operation() {
    return switch (random.nextInt(20)) {
      case 0, 1, 2, 3, 4, 5 -> put(precondition());
      case 6, 7, 8 -> TestOperations.delete(key(), precondition(), random.nextBoolean());
      case 9 -> range();
      case 10, 11, 12 -> transaction();
      case 13 ->
          TestOperations.grantLease(
              random.nextInt(3) == 0 ? 1 + random.nextInt(9) : 0, 1_000 + random.nextInt(20_000));
      case 14 -> TestOperations.keepAlive(lease());
      case 15 -> TestOperations.revokeLease(lease());
      case 16, 17 -> resolve();
      case 18 ->
          clients.size() < 6
              ? TestOperations.openSession("c" + clients.size(), random.nextLong(Long.MAX_VALUE))
              : put(precondition());
      default ->
          random.nextInt(10) == 0 && !clients.isEmpty()
              ? TestOperations.closeSession(clients.get(random.nextInt(clients.size())).session)
              : put(TestOperations.NONE);
    };
  }

  private ClientOperation resolve() {
    if (clients.isEmpty()) {
      return put(TestOperations.NONE);
    }
    Client client = clients.get(random.nextInt(clients.size()));
    return TestOperations.resolve(client.session, Math.max(1, client.next - 6 + random.nextInt(8)));
  }

  private ClientOperation put(Precondition precondition) {
    if (random.nextInt(4) == 0) {
      return TestOperations.put(
          key(), value(), precondition, 0, random.nextBoolean(), 1 + random.nextInt(1_000));
    }
    return TestOperations.put(
        key(), value(), precondition, random.nextInt(4) == 0 ? lease() : 0, random.nextInt(4) == 0);
  }

  private ClientOperation range() {
    int from = random.nextInt(keys - 1);
    Bytes end = random.nextInt(5) == 0 ? Bytes.EMPTY : key(from + 1 + random.nextInt(keys - from));
    return TestOperations.deleteRange(key(from), end, 1 + random.nextInt(5));
  }

  private ClientOperation transaction() {
    var compares = new ArrayList<Compare>();
    for (int i = random.nextInt(3); i > 0; i--) {
      compares.add(compare());
    }
    return TestOperations.transaction(compares, steps(1), steps(0));
  }

  private Compare compare() {
    var target =
        pick(
            List.of(
                TargetCase.VERSION,
                TargetCase.REVISION,
                TargetCase.CREATE_REVISION,
                TargetCase.LEASE_ID,
                TargetCase.EXISTS,
                TargetCase.VALUE));
    var relation =
        pick(List.of(Relation.EQUAL, Relation.NOT_EQUAL, Relation.LESS, Relation.GREATER));
    if (target == TargetCase.REVISION || target == TargetCase.CREATE_REVISION) {
      return TestOperations.compare(key(), target, relation, revision(), null);
    }
    return target == TargetCase.VALUE
        ? TestOperations.compare(key(), target, relation, 0, value())
        : TestOperations.compare(key(), target, relation, random.nextInt(4), null);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private List<ClientOperation> steps(int min) {
    var steps = new ArrayList<ClientOperation>();
    for (int i = min + random.nextInt(4); i > 0; i--) {
      steps.add(
          switch (random.nextInt(5)) {
            case 0, 1 -> put(TestOperations.NONE);
            case 2 -> TestOperations.delete(key(), TestOperations.NONE, random.nextBoolean());
            case 3 -> range();
            default -> TestOperations.get(key());
          });
    }
    return steps;
  }

  private Precondition precondition() {
    return switch (random.nextInt(8)) {
      case 0 -> TestOperations.ABSENT;
      case 1 -> TestOperations.ifVersion(1 + random.nextInt(4));
      case 2 -> TestOperations.precondition(false, random.nextInt(3), 1 + random.nextInt(40));
      case 3 -> TestOperations.ifRevision(revision());
      default -> TestOperations.NONE;
    };
  }

  private long revision() {
    return Math.max(1, lastRevision - random.nextInt(10));
  }

  private long lease() {
    return random.nextInt(6) == 0
        ? 1 + random.nextInt(9)
        : leases.get(random.nextInt(leases.size()));
  }

  private Bytes key() {
    return key(random.nextInt(keys));
  }

  /** Every other key is so long that the header table stores its hash. */
  static Bytes key(int number) {
    return Bytes.utf8("k" + (char) ('a' + number) + "-".repeat(number % 2 * 130));
  }

  private Bytes value() {
    return random.nextInt(12) == 0
        ? Bytes.wrap(new byte[random.nextInt(3_000)])
        : Bytes.utf8("v".repeat(random.nextBoolean() ? 1 : 100) + random.nextInt(3));
  }
}
