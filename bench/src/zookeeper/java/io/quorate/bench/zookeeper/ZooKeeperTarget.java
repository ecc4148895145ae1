package io.quorate.bench.zookeeper;

import io.quorate.harness.load.LoadTarget;
import io.quorate.harness.load.OperationFailure;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Sends load over one ZooKeeper session.
 *
 * @param synced whether each get is preceded by a sync, which makes the server catch up with the
 *     leader
 */
record ZooKeeperTarget(ZooKeeper session, boolean synced) implements LoadTarget {
  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    var path = path(key);
    var future = new CompletableFuture<Object>();
    session.setData(
        path,
        value,
        -1,
        (code, _, _, _) -> {
          if (code == Code.NONODE.intValue()) create(path, value, future);
          else complete(future, code, path);
        },
        null);
    return future;
  }

  /** Creates the znode on the first put of a key. */
  private void create(String path, byte[] value, CompletableFuture<Object> future) {
    session.create(
        path,
        value,
        Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT,
        (code, _, _, _) -> complete(future, code, path),
        null);
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    var path = path(key);
    var future = new CompletableFuture<Object>();
    // Pipeline the sync and the read; a session's requests are processed in order.
    if (synced) {
      session.sync(
          path,
          (code, _, _) -> {
            if (code != Code.OK.intValue()) complete(future, code, path);
          },
          null);
    }
    session.getData(path, false, (code, _, _, data, _) -> complete(future, code, data), null);
    return future;
  }

  private static void complete(
      CompletableFuture<Object> future, int code, @Nullable Object result) {
    if (code == Code.OK.intValue() && result != null) {
      future.complete(result);
    } else {
      future.completeExceptionally(KeeperException.create(Code.get(code)));
    }
  }

  private static String path(byte[] key) {
    return "/" + new String(key, StandardCharsets.UTF_8);
  }

  @Override
  public OperationFailure failure(Throwable cause) {
    return cause instanceof KeeperException known
        ? new OperationFailure(known.code().name(), true)
        : LoadTarget.super.failure(cause);
  }
}
