#!/usr/bin/env bash
# Whether an Apache Ratis client learns why a state machine rejected its request depends on the depth of the exception's stack trace.
#
# Versions: org.apache.ratis:ratis-server, ratis-grpc and ratis-metrics-default 3.3.0, Java 17 or later.
# Expected: an IOException that StateMachine.startTransaction() throws, as its signature allows, reaches the client.
# Guess before the run, from reading GrpcUtil: the exception is serialized into the gRPC trailers, so a large one does not arrive.
# Observed: the guess was right for the asynchronous API. An exception with 10 frames arrives. With 100 frames, the client gets
#   "INTERNAL: http2 exception", caused by "Header size exceeded max allowed size (8192)", and no cause has the original message.
#   The same exception arrives if the state machine passes it to TransactionContext.setException() instead of throwing it.
# Why it matters: a definite rejection looks like a transport error, after which a client must assume that the outcome is unknown.
# Output:
#   throw 10 frames: [quota exceeded]
#   throw 100 frames: [Header size exceeded]
#   setException 100 frames: [quota exceeded]
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.17</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }
cat >Rejection.java <<'JAVA'
import java.io.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.*;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.*;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.NetUtils;

public class Rejection {
  static class Machine extends BaseStateMachine {
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
      var words = request.getMessage().getContent().toStringUtf8().split(" ");
      if (words[0].equals("accept")) return super.startTransaction(request);
      var failure = new IOException("quota exceeded");
      var frames = new StackTraceElement[Integer.parseInt(words[1])];
      Arrays.setAll(frames, i -> new StackTraceElement("com.example.store.Validator" + i, "check", "Validator" + i + ".java", i));
      failure.setStackTrace(frames);
      if (words[0].equals("throw")) throw failure;
      return super.startTransaction(request).setException(failure);
    }
  }

  public static void main(String[] arguments) {
    try {
      var peer = RaftPeer.newBuilder().setId("a").setAddress(NetUtils.localhostWithFreePort()).build();
      var group = RaftGroup.valueOf(RaftGroupId.randomId(), peer);
      var properties = new RaftProperties();
      RaftServerConfigKeys.setStorageDir(properties, List.of(new File("data")));
      properties.set("raft.grpc.server.port", peer.getAddress().split(":")[1]);
      RaftServer.newBuilder().setServerId(peer.getId()).setGroup(group).setProperties(properties)
          .setStateMachine(new Machine()).build().start();
      RaftClient.newBuilder().setRaftGroup(group).setProperties(properties).build().io().send(Message.valueOf("accept"));

      for (var request : List.of("throw 10", "throw 100", "setException 100")) {
        var client = RaftClient.newBuilder().setRaftGroup(group).setProperties(properties).setRetryPolicy(RetryPolicies.noRetry()).build();
        var causes = new StringBuilder();
        try {
          client.async().send(Message.valueOf(request)).get(30, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
          for (var cause = e.getCause(); cause != null; cause = cause.getCause()) causes.append(cause).append('\n');
        }
        System.err.println(request + "\n" + causes);
        var seen = List.of("quota exceeded", "Header size exceeded").stream().filter(text -> causes.indexOf(text) >= 0).toList();
        System.out.println(request + " frames: " + seen);
      }
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    Runtime.getRuntime().halt(0);
  }
}
JAVA
java -cp 'lib/*' Rejection.java 2>errors | tee seen || { cat errors >&2; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
throw 10 frames: [quota exceeded]
throw 100 frames: [Header size exceeded]
setException 100 frames: [quota exceeded]
SEEN
