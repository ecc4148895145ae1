import com.google.protobuf.StringValue;
import io.quorate.client.QuorateClient;

/** Stores a message with the application's own protobuf. The argument is a connection string. */
public class WithProtobuf {
  public static void main(String[] arguments) throws Exception {
    try (var client = QuorateClient.connect(arguments[0])) {
      client.kv().put("message", StringValue.of("hello").toByteArray());
      var message =
          StringValue.parseFrom(client.kv().get("message").value().orElseThrow().toByteArray());
      System.out.println("parsed " + message.getValue() + " on Java " + Runtime.version());
      System.out.println(StringValue.class.getProtectionDomain().getCodeSource().getLocation());
    }
  }
}
