package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import java.io.IOException;
import java.time.Duration;

/** The node that currently leads a store, as the victim of a failover measurement. */
public interface Leader {
  /** How long a restart may take. etcd reads its entire database to rebuild its key index. */
  Duration RESTART_TIMEOUT = Duration.ofMinutes(10);

  /** Opens clients for puts that can still reach the store after this node is killed. */
  ClientPool survivingClients(BenchmarkCase row);

  /** Returns whether the node is still the leader. */
  boolean isCurrent();

  /** Sends SIGKILL to the node, without waiting for it to exit. */
  void kill();

  /** Restarts the killed node, and blocks until it serves requests again. */
  void restart() throws IOException;
}
