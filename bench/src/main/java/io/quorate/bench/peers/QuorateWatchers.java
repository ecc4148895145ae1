package io.quorate.bench.peers;

import io.quorate.bench.measurement.WatchLoad;
import io.quorate.client.QuorateClient;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Watches with the Java client. Listeners run on the I/O thread, as they do for etcd. */
record QuorateWatchers(List<String> endpoints) implements WatchLoad.Watchers {
  @Override
  public Runnable open(Consumer<ByteBuffer> onValue) {
    // Without this preference, a new client starts its first watch on whichever node responds
    // first.
    var url =
        "quorate://%s/?client-name=bench&preference=primary".formatted(String.join(",", endpoints));
    var clients = new ArrayList<QuorateClient>();
    for (var i = 0; i < WatchLoad.CONNECTIONS; i++) {
      var client = QuorateClient.builder().connectionString(url).build();
      clients.add(client);
      var watch = client.kv().watchPrefix(WatchLoad.PREFIX).withExecutor(Runnable::run);
      for (var j = 0; j < WatchLoad.WATCHERS_PER_CONNECTION; j++) {
        // Closing the client closes its watches.
        var _ =
            watch.listen(event -> onValue.accept(event.kv().orElseThrow().value().asByteBuffer()));
      }
    }
    return () -> clients.forEach(QuorateClient::close);
  }
}
