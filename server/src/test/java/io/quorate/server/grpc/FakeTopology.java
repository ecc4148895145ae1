package io.quorate.server.grpc;

import io.quorate.proto.v1.Topology;
import io.quorate.server.api.TopologySource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A fake that reports whichever leader and cluster members the test sets. */
final class FakeTopology implements TopologySource {
  final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Topology current = Topology.newBuilder().setTerm(1).setLeader("n1:7400").build();

  @Override
  public Topology current() {
    return current;
  }

  @Override
  public Subscription onChange(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  void change(Topology topology) {
    current = topology;
    listeners.forEach(Runnable::run);
  }
}
