package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that owns the clusters of one test. After the test, it {@linkplain
 * Cluster#check checks} and stops them. If the test or a check fails, it keeps their directories.
 */
public final class Clusters implements AfterEachCallback {
  private final List<Cluster> clusters = new CopyOnWriteArrayList<>();

  /** Starts a cluster, and blocks until all of its initial nodes serve. */
  public Cluster start(ClusterBuilder builder) {
    return own(builder.start());
  }

  /** Creates a cluster without starting any node. */
  public Cluster create(ClusterBuilder builder) {
    return own(builder.build());
  }

  private Cluster own(Cluster cluster) {
    clusters.add(cluster);
    return cluster;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    try {
      context.getExecutionException().ifPresentOrElse(this::fail, this::checkAndDiscard);
    } finally {
      clusters.clear();
    }
  }

  private void checkAndDiscard() {
    try {
      clusters.forEach(Cluster::check);
    } catch (RuntimeException | AssertionError e) {
      fail(e);
      throw e;
    }
    clusters.reversed().forEach(ClusterBuilder::discardChecked);
  }

  private void fail(Throwable failure) {
    clusters.reversed().forEach(cluster -> ClusterBuilder.fail(cluster, failure));
  }
}
