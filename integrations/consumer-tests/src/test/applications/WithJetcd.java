import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.quorate.client.QuorateClient;

/** Copies a key from etcd to Quorate. The arguments are a connection string and etcd's URL. */
public class WithJetcd {
  public static void main(String[] arguments) {
    try (var quorate = QuorateClient.connect(arguments[0]);
        var etcd = Client.builder().endpoints(arguments[1]).build()) {
      var key = ByteSequence.from("greeting", UTF_8);
      etcd.getKVClient().put(key, ByteSequence.from("hello", UTF_8)).get(30, SECONDS);
      var stored = etcd.getKVClient().get(key).get(30, SECONDS).getKvs().get(0);
      quorate.kv().put("greeting", stored.getValue().toString(UTF_8));
      String copy = quorate.kv().get("greeting").valueString().orElseThrow();
      System.out.println("copied " + copy + " from etcd on Java " + Runtime.version());
    } catch (Exception | LinkageError e) {
      // After a failure, jetcd's threads may keep the JVM running.
      e.printStackTrace();
      System.exit(1);
    }
  }
}
