package io.quorate.chaos.workload;

import io.quorate.checker.Checker;
import io.quorate.checker.ScanSnapshotChecker;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScanPage;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs paginated scans over keys that are constantly created and deleted. All pages of a scan must
 * come from one snapshot. If the node that serves a scan fails, the scan must report an error, and
 * the worker starts a new scan.
 */
public final class ScanWorkload implements Workload {
  private static final int KEYS = 60;
  private static final int PAGE_SIZE = 7;

  @Override
  public String name() {
    return "scans";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new ScanSnapshotChecker());
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    return number == 0 ? writer(context) : scanner(context, number);
  }

  private static Worker writer(WorkloadContext context) {
    var kv = context.client().kv();
    var random = context.random(0);
    return () -> {
      var key = context.key("%02d".formatted(random.nextInt(KEYS)));
      if (random.nextInt(3) == 0) {
        kv.delete(key);
      } else {
        kv.put(key, Long.toString(random.nextLong()));
      }
    };
  }

  private static Worker scanner(WorkloadContext context, int number) {
    var kv = context.client(context.node(number)).kv();
    var recorder = context.recorder("scanner-" + number);
    var options = ScanOptions.prefix(context.key("")).withLimit(PAGE_SIZE);
    return new Scanner(kv, recorder, number % 2 == 0 ? options.withDescendingOrder() : options);
  }

  private static final class Scanner implements Worker {
    private final Kv kv;
    private final Recorder recorder;
    private final ScanOptions options;
    private int scans;

    Scanner(Kv kv, Recorder recorder, ScanOptions options) {
      this.kv = kv;
      this.recorder = recorder;
      this.options = options;
    }

    @Override
    public void step() {
      var scan = "scan-" + scans++;
      var page = page(scan, () -> kv.scanPage(options));
      while (page.next().isPresent()) {
        var next = page.next().get();
        page = page(scan, () -> kv.scanPage(options, next));
      }
    }

    private ScanPage page(String scan, Supplier<ScanPage> call) {
      var recorded =
          recorder.invoke(OperationKind.SCAN, null, options.descending() ? "descending" : null);
      try {
        var page = call.get();
        recorded.ok(
            page.kvs().stream().map(KeyValue::keyString).toList(),
            OperationCompletion.page(scan, page.header().appliedIndex(), page.header().node()));
        return page;
      } catch (QuorateException e) {
        recorded.fail();
        throw e;
      }
    }
  }
}
