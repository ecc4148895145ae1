package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.request.read.CursorLimits;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.ReadSource;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import java.util.function.Consumer;

/** The reads and watches of a member or a mirror, which differ only in their {@link ReadSource}. */
public record ReadPipeline(ReadService reader, WatchManager watches) {
  /** Creates the components, adds them to the resources, and registers their metrics. */
  public static ReadPipeline open(
      NodeConfig config,
      ReadSource source,
      LocalState state,
      SearchIndexes indexes,
      Consumer<CorruptStateException> onCorruption,
      Metrics metrics,
      CloseableStack resources) {
    String name = config.nodeName();
    var cursors =
        new CursorLimits(
            config.get(RequestSettings.MAX_CURSORS), config.get(RequestSettings.CURSOR_TIMEOUT));
    ReadService reader =
        resources.add(
            new ReadService(
                source,
                state,
                name,
                cursors,
                onCorruption,
                AsyncCalls.VIRTUAL_THREADS,
                System::nanoTime));
    WatchManager watches =
        resources.add(
            new WatchManager(
                reader, state, name, config, WatchManager.Tuning.DEFAULT, System::nanoTime));
    if (config.get(MonitoringSettings.MEASURE_RECALL)) {
      indexes.measureRecall();
      metrics.recall(indexes::recallEstimates);
    }
    metrics.contents(state);
    metrics.openViews(() -> state.query(Engine::openViews).orElse(0));
    metrics.largeReads(reader::largeReads);
    metrics.cursors(reader::pinnedScans);
    metrics.watches(
        watches::openWatches, watches::catchingUp, watches::eventsSent, watches.errors());
    return new ReadPipeline(reader, watches);
  }
}
