package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.ErrorCode;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class HangingNamesTest {
  @AfterAll
  static void release() {
    HangingNames.RELEASED.countDown();
  }

  @Test
  @Timeout(30)
  void localStatusTimesOutWhenNameResolutionHangs() {
    try (var client = QuorateClient.connect("quorate://127.0.0.1:1/")) {
      var admin = client.admin().withTimeout(Duration.ofMillis(100));
      var failure =
          assertThrows(
              QuorateException.class, () -> admin.localStatus(HangingNames.NAME + ":7400"));
      assertEquals(ErrorCode.TIMEOUT, failure.code());
      assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    }
  }
}
