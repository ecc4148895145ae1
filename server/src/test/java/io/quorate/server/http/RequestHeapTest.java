package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiJson;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Tests the estimate of the memory that a request body needs once it is parsed. */
class RequestHeapTest {
  private static long heapBytes(String json) {
    return ApiJson.heapBytes(json.replace('\'', '"').getBytes(UTF_8));
  }

  private static String base64(int dimension) {
    return "{'vector_base64':'"
        + Base64.getEncoder().encodeToString(new byte[4 * dimension])
        + "'}";
  }

  private static String array(int dimension) {
    return "{'vector':[" + "0,".repeat(dimension - 1) + "0]}";
  }

  @Test
  void bothFormsOfAVectorHaveTheSameCostAndLimit() {
    for (String body : new String[] {"%s", "{'documents':[%s]}"}) {
      assertEquals(
          heapBytes(body.formatted(array(600))) - heapBytes(body.formatted(array(300))),
          heapBytes(body.formatted(base64(600))) - heapBytes(body.formatted(base64(300))));
      assertThrows(RequestException.class, () -> heapBytes(body.formatted(base64(1_100_000))));
    }
  }

  @Test
  void aMetadataFieldIsNotAVector() {
    assertEquals(
        heapBytes("{'metadata':" + base64(3) + "}"), heapBytes("{'metadata':" + base64(600) + "}"));
  }
}
