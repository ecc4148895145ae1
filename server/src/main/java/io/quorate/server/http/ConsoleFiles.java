package io.quorate.server.http;

import static io.quorate.server.http.route.JsonFields.orEmpty;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.http.route.HttpException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.jspecify.annotations.Nullable;

/**
 * Serves the files of the web console from the class path. They contain no data and need no
 * credentials, because the console calls the HTTP API with those of its user. Each file is read and
 * compressed on first use, and then kept in memory. Thread-safe.
 */
final class ConsoleFiles {
  private static final String ROOT = "/console";

  /** The resources of the libraries, by file name. The versions must match those in the POM. */
  private static final Map<String, String> LIBRARIES =
      Map.of(
          "vendor/preact.js", "webjars/preact/10.28.0/dist/preact.module.js",
          "vendor/hooks.js", "webjars/preact/10.28.0/hooks/dist/hooks.module.js",
          "vendor/htm.js", "_static/htm/3.1.1/dist/htm.module.js",
          "vendor/uplot.js", "webjars/uplot/1.6.30/dist/uPlot.esm.js",
          "vendor/uplot.css", "webjars/uplot/1.6.30/dist/uPlot.min.css");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml",
          "png", "image/png");

  /**
   * The file names that are looked up. A name has no dot before its extension, no escapes and no
   * empty segments, so it cannot refer to a resource outside the console's directory.
   */
  private static final Pattern NAME = Pattern.compile("(?:[\\w-]+/){0,4}[\\w-]+\\.(\\w+)");

  private static final Pattern IMPORT_MAP =
      Pattern.compile("<script type=\"importmap\">(.*?)</script>", Pattern.DOTALL);

  /** Matches gzip in an Accept-Encoding header, unless its quality is 0. */
  private static final Pattern ACCEPTS_GZIP =
      Pattern.compile("\\bgzip\\b(?! *; *q=0(?:\\.0*)? *(?:,|$))");

  private final boolean enabled;
  private final Map<String, Content> loaded = new ConcurrentHashMap<>();

  @SuppressWarnings("ArrayRecordComponent") // The arrays are never modified or compared.
  private record Content(String type, String etag, String policy, byte[] plain, byte[] gzipped) {}

  ConsoleFiles(boolean enabled) {
    this.enabled = enabled;
  }

  /** Returns whether a raw request path belongs to the console. */
  static boolean owns(String path) {
    return path.equals(ROOT) || path.startsWith(ROOT + "/");
  }

  /**
   * Returns the response to a request for a path that the console {@linkplain #owns owns}.
   *
   * @throws HttpException if there is no such file, or the method is neither GET nor HEAD
   */
  HttpReply get(String method, String path, HttpFields request) {
    if (!enabled) {
      throw notFound("the console is disabled on this node; to enable it, set console.enabled");
    }
    if (!method.equals("GET") && !method.equals("HEAD")) {
      throw new HttpException(
          405,
          ErrorCode.INVALID_ARGUMENT,
          path + " requires method GET, not " + method,
          Map.of("Allow", "GET, HEAD"));
    }
    if (path.equals(ROOT)) {
      // The location is relative, so that it also works behind a proxy that adds a path prefix.
      return reply(302, Map.of("Location", "console/"), "text/plain", new byte[0]);
    }
    String name = path.substring(ROOT.length() + 1);
    Content file = loaded.computeIfAbsent(name.isEmpty() ? "index.html" : name, ConsoleFiles::load);
    if (file == null) {
      throw notFound("the console has no file at " + path);
    }
    Map<String, String> headers = new HashMap<>();
    // Browsers revalidate on every use, so that they never mix the files of two releases.
    headers.put("Cache-Control", "no-cache");
    headers.put("ETag", file.etag);
    headers.put("Vary", "Accept-Encoding");
    headers.put("Content-Security-Policy", file.policy);
    headers.put("X-Content-Type-Options", "nosniff");
    headers.put("Referrer-Policy", "same-origin");
    if (orEmpty(request.get(HttpHeader.IF_NONE_MATCH)).contains(file.etag)) {
      return reply(304, headers, file.type, new byte[0]);
    }
    if (ACCEPTS_GZIP.matcher(orEmpty(request.get(HttpHeader.ACCEPT_ENCODING))).find()) {
      headers.put("Content-Encoding", "gzip");
      return reply(200, headers, file.type, file.gzipped);
    }
    return reply(200, headers, file.type, file.plain);
  }

  private static HttpReply reply(
      int status, Map<String, String> headers, String type, byte[] body) {
    return new HttpReply(status, headers, type, List.of(ByteBuffer.wrap(body)), null);
  }

  private static HttpException notFound(String message) {
    return new HttpException(404, ErrorCode.NOT_FOUND, message);
  }

  private static @Nullable Content load(String name) {
    Matcher parts = NAME.matcher(name);
    String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
    if (type == null) {
      return null;
    }
    String library = LIBRARIES.get(name);
    String resource = library == null ? ROOT + "/" + name : "/META-INF/resources/" + library;
    try (InputStream in = ConsoleFiles.class.getResourceAsStream(resource)) {
      if (in == null) {
        return null;
      }
      byte[] plain = in.readAllBytes();
      var gzipped = new ByteArrayOutputStream();
      try (var out = new GZIPOutputStream(gzipped)) {
        out.write(plain);
      }
      String policy = securityPolicy(name.endsWith(".html") ? new String(plain, UTF_8) : "");
      return new Content(type, "W/\"" + sha256(plain) + "\"", policy, plain, gzipped.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the content security policy of a page. An import map cannot be an external file, so it
   * is the only inline script that may run.
   */
  static String securityPolicy(String html) {
    // Browsers normalize line breaks before they compute the hash.
    Matcher importMap = IMPORT_MAP.matcher(html.replace("\r\n", "\n"));
    String inline =
        importMap.find() ? " 'sha256-" + sha256(importMap.group(1).getBytes(UTF_8)) + "'" : "";
    return "default-src 'none'; script-src 'self'"
        + inline
        + "; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none';"
        + " form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";
  }

  private static String sha256(byte[] content) {
    return Base64.getEncoder().encodeToString(Hashing.sha256().hashBytes(content).asBytes());
  }
}
