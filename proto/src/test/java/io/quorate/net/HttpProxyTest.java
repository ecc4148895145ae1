package io.quorate.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpProxyTest {
  private static final String TARGET = "https://api.example.com/v1";

  private static String route(String target, Map<String, String> environment) {
    return HttpProxy.of(URI.create(target), environment).map(HttpProxy::toString).orElse("direct");
  }

  @Test
  void theSchemeSelectsTheVariableAndLowerCaseWins() {
    var environment =
        Map.of("https_proxy", "a:1", "HTTPS_PROXY", "b:2", "http_proxy", "", "HTTP_PROXY", "c");
    assertEquals("a:1", route(TARGET, environment));
    assertEquals("c:80", route("HTTP://api.example.com", environment));
    assertEquals("direct", route(TARGET, Map.of("HTTP_PROXY", "c")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          api.example.com      | ''                     | proxy:3128
          api.example.com      | *                      | direct
          api.example.com      | other.org, EXAMPLE.com | direct
          api.example.com      | .example.com           | direct
          api.example.com      | *.example.com          | direct
          api.example.com      | ample.com,,            | proxy:3128
          api.example.com.     | other.org,,a           | proxy:3128
          api.example.com      | example.com:443        | direct
          api.example.com:8443 | example.com:443        | proxy:3128
          api.example.com      | 10.0.0.0/8             | proxy:3128
          10.1.2.3             | 10.1.2.3               | direct
          10.127.2.3           | 10.0.0.0/9             | direct
          10.128.2.3           | 10.0.0.0/9             | proxy:3128
          10.1.2.3             | ::/0,10.0.0.0/x,/      | proxy:3128
          [fd00::1]            | fd00::/8               | direct
          [fd00::1]:8443       | [fd00::1]:8443         | direct
          localhost:11434      | ''                     | direct
          127.0.0.2            | ''                     | direct
          [::1]                | ''                     | direct
          """)
  void noProxyExcludesHosts(String host, String noProxy, String expected) {
    var environment = Map.of("HTTPS_PROXY", "http://proxy:3128/", "NO_PROXY", noProxy);
    assertEquals(expected, route("https://" + host, environment));
  }

  @Test
  void credentialsAreDecodedAndNotPrinted() {
    var environment = Map.of("HTTPS_PROXY", "http://me:a%40b+c@[fd00::1]:3128");
    var proxy = HttpProxy.of(URI.create(TARGET), environment).orElseThrow();
    assertEquals("me:a@b+c", proxy.credentials());
    assertEquals("[fd00::1]:3128", proxy.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "socks5://me:secret@proxy",
        "https://me:secret@proxy",
        "http://me:secret%@proxy",
        "http://me:1/secret@proxy",
        "http://me:1#secret@proxy",
        "http://me:secret@proxy:70000",
        "http://me:secret@"
      })
  void anInvalidValueFailsOnlyTheCallsThatNeedIt(String value) {
    var environment = Map.of("HTTPS_PROXY", value);
    var failure = assertThrows(IllegalArgumentException.class, () -> route(TARGET, environment));
    assertTrue(failure.getMessage().contains("HTTPS_PROXY"));
    assertFalse(failure.getMessage().contains("secret"));
    assertNull(failure.getCause());
    assertEquals("direct", route("https://localhost", environment));
  }

  @Test
  void theJvmOptionsTakePrecedence() {
    System.setProperty("https.proxyHost", "jvm");
    try {
      assertEquals("jvm:443", route(TARGET, Map.of()));
      assertEquals("jvm:443", route(TARGET, Map.of("HTTPS_PROXY", "other")));
    } finally {
      System.clearProperty("https.proxyHost");
    }
  }
}
