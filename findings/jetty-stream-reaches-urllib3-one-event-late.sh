#!/usr/bin/env bash
# urllib3 delivers each event of a chunked Jetty response only when Jetty sends the next one.
#
# Versions: org.eclipse.jetty:jetty-server 12.1.15, urllib3 2.5.0 and Python 3.12 (conda-forge), Java 17.
# Expected: a streaming client receives an event as soon as the server has flushed it.
# Happens: Jetty sends the CRLF that closes a chunk together with the next chunk, and urllib3's read_chunked() waits for that
#   CRLF before it yields the data. The response is valid HTTP/1.1, and replacing either side removes the delay.
# Why it matters: the consumer of a change feed is always one change behind, although it receives all events in order.
#   Read with read1() instead. In the output, "1 after 2" means that event 1 arrived after the server had sent event 2.
# Seen:
#   Jetty, read_chunked: 1 after 2, 2 after 3, 3 after end
#   Jetty, read1: 1 after 1, 2 after 2, 3 after 3
#   JDK HttpServer, read_chunked: 1 after 1, 2 after 2, 3 after 3
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27509}
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.eclipse.jetty</groupId><artifactId>jetty-server</artifactId><version>12.1.15</version></dependency>
  </dependencies>
</project>
POM
{
  micromamba create -y -q -p "$dir/env" -c conda-forge python=3.12 urllib3=2.5.0 &&
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

cat >Feed.java <<'JAVA'
import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.InetSocketAddress;
import java.nio.file.*;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.*;
import org.eclipse.jetty.util.Callback;

public class Feed {
  /** Sends three events, one second apart, and records the latest step in a file that the client reads. */
  static void send(OutputStream body) throws IOException {
    try (body) {
      for (int event = 1; event <= 3; event++) {
        Files.writeString(Path.of("sent"), String.valueOf(event));
        body.write((event + "\n").getBytes());
        body.flush();
        Thread.sleep(1000);
      }
      Files.writeString(Path.of("sent"), "end");
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[0]);
    var jetty = new Server(new InetSocketAddress("127.0.0.1", port));
    jetty.setHandler(new Handler.Abstract() {
      public boolean handle(Request request, Response response, Callback callback) throws IOException {
        send(Content.Sink.asOutputStream(response));
        callback.succeeded();
        return true;
      }
    });
    jetty.start();
    var jdk = HttpServer.create(new InetSocketAddress("127.0.0.1", port + 1), 0);
    jdk.createContext("/", exchange -> {
      exchange.sendResponseHeaders(200, 0);
      send(exchange.getResponseBody());
    });
    jdk.start();
    Files.createFile(Path.of("ready"));
  }
}
JAVA
java -cp 'lib/*' Feed.java "$port" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do [ -e ready ] && break; sleep 0.5; done
[ -e ready ] || { cat server.log; exit 2; }

cat >consume.py <<'PY'
import sys
from pathlib import Path
import urllib3

def connect(port):
    return urllib3.request("GET", f"http://127.0.0.1:{port}/", preload_content=False, timeout=10)

def show(label, events):
    print(label, ", ".join(f"{int(event)} after {Path('sent').read_text()}" for event in events))

port = int(sys.argv[1])
show("Jetty, read_chunked:", connect(port).read_chunked())
show("Jetty, read1:", iter(connect(port).read1, b""))
show("JDK HttpServer, read_chunked:", connect(port + 1).read_chunked())
PY
env/bin/python consume.py "$port" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
Jetty, read_chunked: 1 after 2, 2 after 3, 3 after end
Jetty, read1: 1 after 1, 2 after 2, 3 after 3
JDK HttpServer, read_chunked: 1 after 1, 2 after 2, 3 after 3
SEEN
