package io.quorate.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.tls.BearerToken;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedactorTest {
  private static void assertRedacted(String expected, String message) {
    assertEquals(expected, Redactor.redact(message));
    assertEquals(expected, Redactor.redact(expected));
  }

  @Test
  void hidesQuotedTextEvenIfItContainsQuotesOrIsTruncated() {
    assertRedacted("key \"(hidden)\" differs", "key \"canary\" differs");
    assertRedacted("key \"(hidden)\" differs", "key \"a\"canary\"\nb\" differs");
    assertRedacted("key \"(hidden)\"", "key \"a\"canary\" differs");
    assertRedacted("key \"(hidden)\"", "key \"canary");
  }

  @Test
  void hidesTheCredentialsInUrls() {
    assertRedacted("GET https://h:1/(hidden) failed", "GET https://h:1/ping/canary failed");
    assertRedacted("http://h/(hidden)", "http://h?key=canary");
    assertRedacted("https://(hidden) failed", "https://user:can/ary$1@h/path failed");
    assertRedacted("s3://(hidden)", "s3://id:canary@bucket");
  }

  @Test
  void hidesTokensAndKeys() {
    assertRedacted("no (hidden).", "no " + BearerToken.generate().secretText() + ".");
    assertRedacted("no file /etc/(hidden)", "no file /etc/" + "0a".repeat(32));
    assertRedacted("ID (hidden)", "ID AKIA" + "X".repeat(16));
  }

  @Test
  void hidesTheMessagesOfExceptionsThatMayRepeatTheirInput() {
    assertRedacted(
        "failed: java.io.IOException: java.lang.IllegalStateException: (hidden)",
        "failed: " + new IOException(new IllegalStateException("canary")));
    String trace =
        Redactor.stackTrace(new IOException("No space left", new NumberFormatException("canary")));
    assertTrue(trace.startsWith("java.io.IOException: No space left\n\tat "), trace);
    assertTrue(trace.contains("Caused by: java.lang.NumberFormatException: (hidden)\n"), trace);
    assertFalse(trace.contains("canary"), trace);
  }

  @Test
  void keepsWhatAnOperatorNeeds() {
    for (String message :
        List.of(
            "n1 is up: gRPC 127.0.0.1:7400, HTTP 127.0.0.1:7402",
            "archiving to s3://bucket/prefix failed: java.net.ConnectException: refused",
            "objects/" + "0a".repeat(32) + " in /backups is damaged",
            "fatal error in thread a: java.lang.OutOfMemoryError: Java heap space")) {
      assertRedacted(message, message);
    }
  }
}
