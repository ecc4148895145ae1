#!/usr/bin/env bash
# grpc-java: right after resetConnectBackoff() a call still fails with "connection refused", although the server is back.
#
# Versions: grpc-java 1.83.1 with grpc-netty-shaded, default channel settings; Java 17.
# Expected: the Javadoc says that the method cuts the wait short and makes failed connections connect again at once, so
#   one expects the next call to use the new connection. (It makes no promise about calls.)
# Happens: until the new connection is ready, calls fail at once with the error of the old attempt. This is a race, which
#   the call as a rule loses, so each way is tried 20 times. After enterIdle() the first call waits and reaches the server.
# Why it matters: "reset, then ask" reports a server as down that has just come back, with an error that looks fresh.
# Seen:
#   resetConnectBackoff: most first calls end with UNAVAILABLE (connection refused)
#   enterIdle: all first calls reach the server
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>1.83.1</version></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId><version>1.83.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Back.java <<'JAVA'
import io.grpc.*;
import io.grpc.health.v1.*;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

public class Back {
  static final String REFUSED = "UNAVAILABLE (connection refused)";

  public static void main(String[] args) throws Exception {
    var reset = rounds(ManagedChannel::resetConnectBackoff);
    System.out.println("resetConnectBackoff: "
        + (Collections.frequency(reset, REFUSED) > 10 ? "most first calls end with " + REFUSED : reset));
    var idle = rounds(ManagedChannel::enterIdle);
    System.out.println("enterIdle: "
        + (Collections.frequency(idle, "SERVING") == 20 ? "all first calls reach the server" : idle));
  }

  static List<String> rounds(Consumer<ManagedChannel> wake) throws Exception {
    var answers = new ArrayList<String>();
    for (int i = 0; i < 20; i++) {
      int port;
      try (var free = new ServerSocket(0)) {
        port = free.getLocalPort();
      }
      var channel = Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create()).build();
      if (!ask(channel).equals(REFUSED)) {
        throw new IllegalStateException("the port was not closed");
      }
      while (channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
        Thread.sleep(1);
      }
      var server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
          .addService(new HealthStatusManager().getHealthService()).build().start();
      try {
        new Socket("127.0.0.1", port).close(); // it does listen
        wake.accept(channel);
        answers.add(ask(channel));
      } finally {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
      }
    }
    return answers;
  }

  static String ask(Channel channel) {
    try {
      return HealthGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS)
          .check(HealthCheckRequest.getDefaultInstance()).getStatus().name();
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() + (String.valueOf(e.getCause()).contains("Connection refused") ? " (connection refused)" : "");
    }
  }
}
JAVA
java -cp 'lib/*' Back.java 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
resetConnectBackoff: most first calls end with UNAVAILABLE (connection refused)
enterIdle: all first calls reach the server
SEEN
