package io.quorate.chaos.workload;

import io.quorate.checker.BankChecker;
import io.quorate.checker.Checker;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Consistency;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.client.Transaction;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Jepsen's bank workload: transactions transfer money between accounts while readers sum the
 * balances. The total must be constant at every consistency level, for both multi-gets and
 * paginated scans, because every read sees a single snapshot.
 */
public final class BankWorkload implements Workload {
  private static final int ACCOUNTS = 8;
  private static final int INITIAL_BALANCE = 100;
  private static final int PAGE_SIZE = 3;
  private static final List<Consistency> LEVELS =
      List.of(
          Consistency.LINEARIZABLE,
          Consistency.LEASE,
          Consistency.SESSION,
          Consistency.EVENTUAL,
          Consistency.bounded(Duration.ofSeconds(2)));

  @Override
  public String name() {
    return "bank";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new BankChecker());
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public void prepare(WorkloadContext context) {
    var kv = context.client().kv();
    var deposits =
        accounts(context)
            .map(account -> Op.put(account, Bytes.utf8(Integer.toString(INITIAL_BALANCE))))
            .toList();
    context.retry(
        "the accounts are created",
        () -> kv.transaction(Transaction.when().then(deposits.toArray(Op[]::new))));
    // Wait until every node has the accounts. Otherwise, a read at a weak consistency level could
    // reach a lagging node and find no accounts.
    for (var node : context.nodes()) {
      read(context.client(node).kv(), context, context.recorder("opened-" + node));
    }
  }

  private static Stream<Bytes> accounts(WorkloadContext context) {
    return IntStream.range(0, ACCOUNTS).mapToObj(number -> account(context, number));
  }

  private static Bytes account(WorkloadContext context, int number) {
    return Bytes.utf8(context.key("account-" + number));
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var client = number == 0 ? context.client() : context.client(context.node(number));
    var recorder = context.recorder("worker-" + number);
    var random = context.random(number);
    return () -> {
      var roll = random.nextInt(100);
      var kv = client.kv();
      if (roll < 50) {
        transfer(kv, context, random);
      } else if (roll < 80) {
        readByMultiGet(level(kv, random), context, recorder);
      } else {
        readByPages(level(kv, random), context, recorder);
      }
    };
  }

  private static Kv level(Kv kv, SplittableRandom random) {
    return kv.withConsistency(LEVELS.get(random.nextInt(LEVELS.size())));
  }

  private static void transfer(Kv kv, WorkloadContext context, SplittableRandom random) {
    var from = random.nextInt(ACCOUNTS);
    var to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    var keys = List.of(account(context, from), account(context, to));
    var found = kv.multiGet(keys).kvs().stream().map(account -> account.orElseThrow()).toList();
    var amount = Math.min(1 + random.nextInt(5), balance(found.get(0)));
    var transfer =
        Transaction.when(unchanged(found.get(0)), unchanged(found.get(1)))
            .then(
                Op.put(keys.get(0), adjustedBalance(found.get(0), -amount)),
                Op.put(keys.get(1), adjustedBalance(found.get(1), amount)));
    if (!kv.transaction(transfer).succeeded()) {
      throw new NoEffectException("conflict with a concurrent transfer");
    }
  }

  private static Compare unchanged(KeyValue account) {
    return Compare.version(account.key()).equalTo(account.version());
  }

  private static Bytes adjustedBalance(KeyValue account, long amount) {
    return Bytes.utf8(Long.toString(balance(account) + amount));
  }

  private static long balance(KeyValue account) {
    return Long.parseLong(account.valueString());
  }

  private static void readByMultiGet(Kv kv, WorkloadContext context, Recorder recorder) {
    record(
        recorder,
        () ->
            kv.multiGet(accounts(context).toList()).kvs().stream()
                .flatMap(account -> account.stream()));
  }

  private static void readByPages(Kv kv, WorkloadContext context, Recorder recorder) {
    var options = ScanOptions.prefix(context.key("account-")).withLimit(PAGE_SIZE);
    record(
        recorder,
        () -> {
          var page = kv.scanPage(options);
          var all = page.kvs().stream();
          while (page.next().isPresent()) {
            page = kv.scanPage(options, page.next().get());
            all = Stream.concat(all, page.kvs().stream());
          }
          return all;
        });
  }

  private static void record(Recorder recorder, Supplier<Stream<KeyValue>> reading) {
    var recorded = recorder.invoke(OperationKind.BALANCES, null, null);
    try {
      Map<String, Long> balances = new LinkedHashMap<>();
      reading.get().forEach(account -> balances.put(account.keyString(), balance(account)));
      if (balances.isEmpty()) {
        recorded.fail();
        throw new NoEffectException("the accounts have not been replicated to this new node yet");
      }
      recorded.ok(balances, OperationCompletion.NONE);
    } catch (QuorateException e) {
      recorded.fail();
      throw e;
    }
  }

  private static void read(Kv kv, WorkloadContext context, Recorder recorder) {
    context.retry(
        "all balances are read",
        () -> {
          readByMultiGet(kv, context, recorder);
          return true;
        });
  }

  @Override
  public void finish(WorkloadContext context) {
    for (var node : context.nodes()) {
      read(context.client(node).kv(), context, context.recorder("final-" + node));
    }
  }
}
