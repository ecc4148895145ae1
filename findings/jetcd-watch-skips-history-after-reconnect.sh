#!/usr/bin/env bash
# jetcd: a watch from an earlier revision skips its backlog if the connection drops just after the watch is created.
#
# Versions: io.etcd:jetcd-core 0.8.6, etcd 3.4.16 (conda-forge), Java 17.
# Expected: jetcd resumes an interrupted watch automatically, starting with the first revision that it has not delivered.
# Happens: when etcd confirms the watch, jetcd advances its resume position to the store's current revision. etcd sends the
#   backlog in a later response. If the connection drops between the two, the watch resumes at the current revision.
# Why it matters: a cache that catches up after a restart misses changes permanently. The listener gets the same connection
#   error as for a harmless reconnect, and events continue to arrive. To be safe, close the watch on every error and open a
#   new one from the revision after the last event received.
# Seen:
#   stable connection: [1, 2, 3, 4, 5, 6]
#   connection dropped after the watch was created: [connection error, 5, 6]
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27481}
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>0.8.6</version></dependency>
  </dependencies>
</project>
POM
{
  micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 &&
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

env/bin/etcd --data-dir data --listen-client-urls "http://127.0.0.1:$port" \
  --advertise-client-urls "http://127.0.0.1:$port" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do env/bin/etcdctl --endpoints "127.0.0.1:$port" get ready >/dev/null 2>&1 && break; sleep 0.5; done

cat >Resume.java <<'JAVA'
import io.etcd.jetcd.*;
import io.etcd.jetcd.options.WatchOption;
import java.io.*;
import java.net.*;
import java.util.List;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicBoolean;

public class Resume {
  static final ExecutorService threads = Executors.newCachedThreadPool();
  static volatile Socket connection;

  /** Starts a TCP proxy in front of etcd, so that the watch's connection can be dropped. */
  static int startProxy(int target) throws IOException {
    var listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    threads.submit(() -> {
      while (true) {
        Socket client = listener.accept();
        connection = client;
        var server = new Socket("127.0.0.1", target);
        threads.submit(() -> client.getInputStream().transferTo(server.getOutputStream()));
        threads.submit(() -> server.getInputStream().transferTo(client.getOutputStream()));
      }
    });
    return listener.getLocalPort();
  }

  static long put(KV kv, ByteSequence key, String value) throws Exception {
    return kv.put(key, ByteSequence.from(value.getBytes())).get().getHeader().getRevision();
  }

  /** Writes 1 to 5, watches from the first write, writes 6, and returns everything that the listener received. */
  static List<String> run(KV kv, Watch watches, boolean drop) throws Exception {
    var key = ByteSequence.from(("key-" + drop).getBytes());
    long first = put(kv, key, "1");
    for (int i = 2; i <= 5; i++) {
      put(kv, key, String.valueOf(i));
    }
    var received = new CopyOnWriteArrayList<String>();
    var dropPending = new AtomicBoolean(drop);
    var listener = Watch.listener(response -> {
      if (response.isCreatedNotify() && dropPending.getAndSet(false)) {
        try {
          connection.close();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      response.getEvents().forEach(event -> received.add(event.getKeyValue().getValue().toString()));
    }, error -> received.add("connection error"));
    try (var watch = watches.watch(key, WatchOption.builder().withRevision(first).withCreateNotify(true).build(), listener)) {
      await(received, "5");
      put(kv, key, "6");
      await(received, "6");
      return List.copyOf(received);
    }
  }

  static void await(List<String> received, String value) throws InterruptedException {
    for (int i = 0; i < 500 && !received.contains(value); i++) {
      Thread.sleep(20);
    }
  }

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[0]);
    KV kv = Client.builder().endpoints("http://127.0.0.1:" + port).build().getKVClient();
    Watch watches = Client.builder().endpoints("http://127.0.0.1:" + startProxy(port)).build().getWatchClient();
    System.out.println("stable connection: " + run(kv, watches, false));
    System.out.println("connection dropped after the watch was created: " + run(kv, watches, true));
    System.exit(0);
  }
}
JAVA
timeout 60 java -cp 'lib/*' Resume.java "$port" 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
stable connection: [1, 2, 3, 4, 5, 6]
connection dropped after the watch was created: [connection error, 5, 6]
SEEN
