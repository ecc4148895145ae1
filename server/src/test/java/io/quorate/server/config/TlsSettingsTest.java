package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Splitter;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the constraints between the TLS settings. PAIR stands for a certificate and its key. */
class TlsSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "PAIR listen.host=10.0.0.1 auth.required=true, REQUIRE",
    "PAIR listen.host=10.0.0.1 tls.mode=prefer insecure=true, PREFER",
    "PAIR tls.mode=allow, ALLOW",
    "PAIR tls.mode=disabled, DISABLED",
    "replication.tls.cert_path=c replication.tls.key_path=k, REQUIRE"
  })
  void acceptsCompleteSettings(String settings, TlsMode mode) {
    assertEquals(mode, load(settings).get(SecuritySettings.TLS_MODE));
  }

  @ParameterizedTest
  @CsvSource({
    "PAIR listen.host=10.0.0.1 tls.mode=prefer, tls.mode prefer accepts plaintext",
    "tls.cert_path=c, tls.cert_path: must be set together with tls.key_path",
    "tls.key_path=k, tls.key_path: must be set together with tls.cert_path",
    "tls.ca_path=c, tls.ca_path: must be set together with tls.cert_path",
    "PAIR tls.peer_cert_path=p, must be set together with tls.peer_key_path",
    "PAIR tls.peer_key_path=p, must be set together with tls.peer_cert_path",
    "tls.mode=require, tls.mode: needs a certificate",
    "PAIR tls.mode=prefer auth.required=true, auth.required: needs tls.mode: require",
    "PAIR tls.mode=prefer tls.client_cert_auth=true, tls.client_cert_auth: needs tls.mode: require",
    "tls.client_cert_auth=true, tls.client_cert_auth: needs tls.mode: require",
    "server.ssl.keystore=x, TLS is configured with tls.cert_path"
  })
  void rejectsIncompleteSettings(String settings, String expected) {
    String message = assertThrows(ConfigException.class, () -> load(settings)).toString();
    assertTrue(message.contains(expected), message);
  }

  private static NodeConfig load(String text) {
    var settings = new HashMap<>(Map.of("node.name", "n1", "node.data_dir", "unused"));
    settings.putAll(
        Splitter.on(' ')
            .withKeyValueSeparator('=')
            .split(text.replace("PAIR", "tls.cert_path=c tls.key_path=k")));
    return NodeConfig.load(null, Map.of(), settings);
  }
}
