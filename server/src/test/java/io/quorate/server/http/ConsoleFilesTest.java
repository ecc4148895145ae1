package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.hash.Hashing;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.Route;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.eclipse.jetty.http.HttpFields;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the console's files on a node whose Raft group is not running. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleFilesTest {
  private static final Path SOURCES = Path.of("src/main/resources/console");

  private final HttpServer server =
      FakeNode.startServer(FakeNode.LOCAL_ACCESS, NodeStatus.getDefaultInstance());
  private final HttpClient http = HttpClient.newHttpClient();

  @AfterAll
  void stop() {
    http.close();
    server.close();
  }

  private HttpResponse<byte[]> send(String method, String path, String... headers)
      throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .method(method, BodyPublishers.noBody());
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.build(), BodyHandlers.ofByteArray());
  }

  private static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElse("");
  }

  @Test
  void thePageMayRunOnlyItsOwnScriptsAndItsImportMap() throws Exception {
    HttpResponse<byte[]> page = send("GET", "/console/");
    assertEquals("text/html; charset=utf-8", header(page, "Content-Type"));
    assertEquals("nosniff", header(page, "X-Content-Type-Options"));
    String html = new String(page.body(), UTF_8);
    String importMap = html.split("<script type=\"importmap\">|</script>", -1)[1];
    String hash =
        Base64.getEncoder().encodeToString(Hashing.sha256().hashString(importMap, UTF_8).asBytes());
    String policy = header(page, "Content-Security-Policy");
    assertTrue(policy.contains("script-src 'self' 'sha256-" + hash + "';"), policy);
    assertTrue(policy.contains("frame-ancestors 'none'"), policy);
    assertFalse(policy.contains("unsafe"), policy);
    assertEquals(policy, ConsoleFiles.securityPolicy(html.replace("\n", "\r\n")));
  }

  @Test
  void everyFileIsServedAndAllOfThemFitIn300Kilobytes() throws Exception {
    List<String> names = new ArrayList<>();
    for (String library : List.of("preact.js", "hooks.js", "htm.js", "uplot.js", "uplot.css")) {
      names.add("vendor/" + library);
    }
    try (var files = Files.walk(SOURCES)) {
      files
          .filter(file -> file.toString().matches(".*\\.(html|js|css|svg|png)"))
          .forEach(file -> names.add(SOURCES.relativize(file).toString()));
    }
    long total = 0;
    for (String name : names) {
      HttpResponse<byte[]> zipped = send("GET", "/console/" + name, "Accept-Encoding", "br, gzip");
      assertEquals(200, zipped.statusCode(), name);
      assertEquals("gzip", header(zipped, "Content-Encoding"), name);
      try (var in = new GZIPInputStream(new ByteArrayInputStream(zipped.body()))) {
        assertArrayEquals(send("GET", "/console/" + name).body(), in.readAllBytes(), name);
      }
      total += zipped.body().length;
    }
    System.out.printf("%d files, %d bytes compressed%n", names.size(), total);
    assertTrue(total <= 300_000, total + " bytes");
  }

  @Test
  void anUnchangedFileIsNotSentAgain() throws Exception {
    String path = "/console/vendor/htm.js";
    HttpResponse<byte[]> head = send("HEAD", path, "Accept-Encoding", "gzip;q=0");
    assertEquals("", header(head, "Content-Encoding"));
    assertEquals("no-cache", header(head, "Cache-Control"));
    HttpResponse<byte[]> cached = send("GET", path, "If-None-Match", header(head, "ETag"));
    assertEquals(304, cached.statusCode());
    assertEquals(0, cached.body().length);
    assertEquals(200, send("GET", path, "If-None-Match", "W/\"other\"").statusCode());
  }

  @Test
  void thePathWithoutASlashRedirectsRelatively() throws Exception {
    HttpResponse<byte[]> response = send("GET", "/console");
    assertEquals(302, response.statusCode());
    assertEquals("console/", header(response, "Location"));
    assertEquals(405, send("POST", "/console/").statusCode());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/console/missing.js",
        "/console/vendor",
        "/console/vendor/",
        "/console//index.html",
        "/console/../io/quorate/server/logging/logback.xml",
        "/console/../console/index.html",
        "/console/styles/../index.html",
        "/console/%2e%2e/console/index.html",
        "/console/..%2fconsole%2findex.html",
        "/console/..%5cconsole%5cindex.html",
        "/consoles/index.html"
      })
  void anyOtherPathIsNotFound(String path) throws Exception {
    assertEquals(404, send("GET", path).statusCode());
  }

  @Test
  void aDisabledConsoleNamesItsSetting() {
    HttpException disabled =
        assertThrows(
            HttpException.class,
            () -> new ConsoleFiles(false).get("GET", "/console/", HttpFields.EMPTY));
    assertEquals(404, disabled.status());
    assertTrue(String.valueOf(disabled.getMessage()).contains("console.enabled"));
  }

  @Test
  void anotherOriginCannotCallAnyRouteThatModifiesState() throws Exception {
    List<Route<?, ?>> mutating = server.routes().stream().filter(Route::mutating).toList();
    assertTrue(mutating.stream().anyMatch(route -> route.operationId().equals("createBackup")));
    for (Route<?, ?> route : mutating) {
      String path = route.path().replaceAll("\\{\\w+}", "x");
      for (List<String> header :
          List.of(
              List.of("Origin", "http://other.test"),
              List.of("Origin", "http://127.0.0.1:1"),
              List.of("Origin", "null"),
              List.of("Sec-Fetch-Site", "same-site"))) {
        HttpResponse<byte[]> response = send(route.method(), path, header.toArray(String[]::new));
        assertEquals(403, response.statusCode(), route.name() + " " + header);
        assertEquals("", header(response, "Access-Control-Allow-Origin"));
      }
    }
  }
}
