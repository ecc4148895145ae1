#!/usr/bin/env bash
# CuratorCache misses the children of a node that was deleted and recreated while the client was disconnected.
#
# Versions: Apache Curator 5.9.0 with its test server (ZooKeeper 3.9.3), Java 17.
# Expected: the cache matches the server after a reconnect. Its Javadoc says that a node deleted and recreated during a
#   partition is seen as one change.
# Happens: the cache detects changes by comparing version and cversion, which both restart at 0 in a recreated node. If
#   cversion is equal, it removes the old children but does not list the new ones. If version is equal, it stores the new
#   value without notifying listeners. TreeCache, its deprecated predecessor, handles both cases.
# Why it matters: replacing a subtree with one of the same size is enough to leave the cache incomplete. Another reconnect
#   does not repair it. To be safe, build a new cache after every reconnect.
# Seen:
#   reconnect 1: server has [new], TreeCache has [new], CuratorCache has []
#   reconnect 2: server has [new], TreeCache has [new], CuratorCache has []
#   recreated leaf: TreeCache listener saw [blue, green], CuratorCache listener saw [blue], CuratorCache has green
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId><version>5.9.0</version></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-test</artifactId><version>5.9.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Recreate.java <<'JAVA'
import java.io.File;
import java.util.List;
import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.test.*;
import org.apache.curator.utils.ZKPaths;

public class Recreate {
  static TestingServer serve(int port) throws Exception {
    return new TestingServer(new InstanceSpec(new File("data"), port, -1, -1, false, 1), true);
  }

  static CuratorFramework connect(int port) {
    var client = CuratorFrameworkFactory.newClient("127.0.0.1:" + port, new RetryForever(100));
    client.start();
    return client;
  }

  static void record(List<String> colors, ChildData node) {
    if (node != null && node.getPath().equals("/app/color")) {
      colors.add(new String(node.getData()));
    }
  }

  public static void main(String[] args) throws Exception {
    int port = InstanceSpec.getRandomPort();
    var server = serve(port);
    var reader = connect(port);
    reader.create().creatingParentsIfNeeded().forPath("/app/workers/old");
    reader.create().forPath("/app/color", "blue".getBytes());
    var cacheColors = new CopyOnWriteArrayList<String>();
    var cache = CuratorCache.build(reader, "/app");
    cache.listenable().addListener((type, before, after) -> record(cacheColors, after));
    cache.start();
    var treeColors = new CopyOnWriteArrayList<String>();
    var tree = new TreeCache(reader, "/app");
    tree.getListenable().addListener((client, event) -> record(treeColors, event.getData()));
    tree.start();
    Thread.sleep(3000);

    // Simulate a partition by serving the same data on a port that only the writer uses.
    server.close();
    try (var moved = serve(InstanceSpec.getRandomPort()); var writer = connect(moved.getPort())) {
      writer.delete().deletingChildrenIfNeeded().forPath("/app/workers");
      writer.create().creatingParentsIfNeeded().forPath("/app/workers/new");
      writer.delete().forPath("/app/color");
      writer.create().forPath("/app/color", "green".getBytes());
    }
    for (int round = 1; round <= 2; round++) {
      try (var restored = serve(port)) {
        String marker = reader.create().orSetData().forPath("/app/marker" + round);
        Thread.sleep(3000);
        cache.get(marker).orElseThrow(); // The cache is receiving updates again.
        System.out.printf("reconnect %d: server has %s, TreeCache has %s, CuratorCache has %s%n", round,
            reader.getChildren().forPath("/app/workers"), tree.getCurrentChildren("/app/workers").keySet(),
            cache.stream().map(ChildData::getPath).filter(path -> path.startsWith("/app/workers/"))
                .map(ZKPaths::getNodeFromPath).toList());
      }
    }
    System.out.printf("recreated leaf: TreeCache listener saw %s, CuratorCache listener saw %s, CuratorCache has %s%n",
        treeColors, cacheColors, new String(cache.get("/app/color").orElseThrow().getData()));
    System.exit(0);
  }
}
JAVA
mkdir data
timeout 90 java -cp 'lib/*' Recreate.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
reconnect 1: server has [new], TreeCache has [new], CuratorCache has []
reconnect 2: server has [new], TreeCache has [new], CuratorCache has []
recreated leaf: TreeCache listener saw [blue, green], CuratorCache listener saw [blue], CuratorCache has green
SEEN
