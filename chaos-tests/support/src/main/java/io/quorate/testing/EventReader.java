package io.quorate.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the server-sent events of a watch. */
public final class EventReader implements AutoCloseable {
  private final BufferedReader lines;

  public EventReader(HttpClient http, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    var response = http.send(request.build(), BodyHandlers.ofInputStream());
    assertEquals(200, response.statusCode());
    assertEquals("text/event-stream", response.headers().firstValue("Content-Type").orElse(""));
    lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
  }

  /** Returns the data of the next event, after checking that its name and ID agree with it. */
  public JsonNode next() throws IOException {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String line = lines.readLine(); !line.isEmpty(); line = lines.readLine()) {
      String[] field = line.split(": ", 2);
      fields.put(field[0], field[1]);
    }
    JsonNode data = new ObjectMapper().readTree(fields.get("data"));
    assertEquals(data.path("type").asText("error"), fields.get("event"));
    assertEquals(
        List.of("event", "data"),
        fields.keySet().stream().limit(2).toList(),
        "the ID must follow the data");
    assertEquals(data.path("cursor").asText(), fields.getOrDefault("id", ""));
    return data;
  }

  /** Returns the data of the next event that is not a progress mark. */
  public JsonNode nextChange() throws IOException {
    JsonNode data = next();
    while (data.path("type").asText().equals("progress")) {
      data = next();
    }
    return data;
  }

  public boolean isAtEnd() throws IOException {
    return lines.readLine() == null;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
