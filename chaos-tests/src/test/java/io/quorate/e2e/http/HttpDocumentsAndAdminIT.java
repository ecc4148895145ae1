package io.quorate.e2e.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the {@code /v1} routes for documents and administration on a primary with one replica. */
@Timeout(60)
class HttpDocumentsAndAdminIT {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("http-documents").inProcess().nodes(2).primary("async"));

  @AfterAll
  static void closeHttpClient() {
    HTTP.close();
  }

  /** Sends "METHOD PATH [BODY]" to the primary. The body has single instead of double quotes. */
  private static HttpResponse<String> send(int status, String request, String... headers)
      throws IOException, InterruptedException {
    String[] parts = request.split(" ", 3);
    var builder =
        HttpRequest.newBuilder(URI.create("http://" + SHARED.get().node("n1").http() + parts[1]))
            .method(parts[0], BodyPublishers.noBody());
    if (parts.length == 3) {
      builder.header("Content-Type", "application/json");
      builder.method(parts[0], BodyPublishers.ofString(parts[2].replace('\'', '"')));
    }
    if (headers.length > 0) {
      builder.headers(headers);
    }
    HttpResponse<String> response = HTTP.send(builder.build(), BodyHandlers.ofString());
    assertEquals(status, response.statusCode(), request + ": " + response.body());
    return response;
  }

  private static JsonNode call(int status, String request, String... headers)
      throws IOException, InterruptedException {
    return JSON.readTree(send(status, request, headers).body());
  }

  private static void assertJson(String expected, JsonNode actual) throws IOException {
    assertEquals(JSON.readTree(expected.replace('\'', '"')), actual);
  }

  @Test
  void creatingACollectionIsIdempotentForAnEqualDefinition() throws Exception {
    String path = " /v1/collections/defined";
    call(201, "PUT" + path + " {'dimension':2,'indexes':['a','b']}");
    assertJson(
        "'0'", call(200, "PUT" + path + " {'indexes':['b','a'],'dimension':2}").get("revision"));
    call(409, "PUT" + path + " {'dimension':3,'indexes':['a','b']}");
    call(200, "PATCH" + path + " {'add_indexes':['c'],'drop_indexes':['a','b']}");
    assertJson("['c']", call(200, "GET" + path).get("indexes"));
    assertTrue(call(200, "GET /v1/collections").findValuesAsText("name").contains("defined"));
    call(200, "DELETE" + path);
    call(404, "GET" + path);
  }

  @Test
  void tunesAndExplainsSearches() throws Exception {
    String path = " /v1/collections/tuned";
    JsonNode created = call(201, "PUT" + path + " {'dimension':2,'quantization':'off'}");
    assertJson("'off'", created.get("quantization"));
    assertJson("50", call(200, "PATCH" + path + " {'candidates':50}").get("candidates"));
    call(200, "PUT" + path + " {'dimension':2}");
    call(200, "PUT" + path + " {'dimension':2,'candidates':50,'quantization':'off'}");
    call(409, "PUT" + path + " {'dimension':2,'candidates':51}");
    call(409, "PUT" + path + " {'dimension':2,'quantization':'auto'}");
    call(400, "PATCH" + path + " {'quantization':'on'}");

    String search = "POST" + path + "/search {'vector':[1,0],%s}";
    call(400, search.formatted("'candidates':-1"));
    assertFalse(call(200, search.formatted("'candidates':5")).has("explanation"));
    assertJson(
        "{'method':'exact_scan','reason':'The request asked for an exact"
            + " search.','vectors_compared':0,'candidates':0}",
        call(200, search.formatted("'exact':true,'explain':true")).get("explanation"));

    call(200, "POST" + path + "/documents {'documents':[{'id':'a','vector':[-1,0]}]}");
    assertEquals(1, call(200, search.formatted("'offset':0")).get("hits").size());
    assertJson("[]", call(200, search.formatted("'offset':1")).get("hits"));
    assertJson("[]", call(200, search.formatted("'min_score':0")).get("hits"));
    call(400, search.formatted("'offset':-1"));
    call(400, search.formatted("'min_score':1e999"));
  }

  @Test
  void explainsQueriesCountsAndSearchFilters() throws Exception {
    String path = " /v1/collections/explained";
    call(201, "PUT" + path + " {'dimension':1}");
    call(200, "PUT" + path + "/documents/a {'vector':[1],'metadata':{'n':1}}");
    for (String read : List.of("POST" + path + "/query", "POST" + path + "/count")) {
      assertFalse(call(200, read + " {}").has("explanation"));
      assertJson(
          "{'plan':'collection scan','documents_examined':1,'index_entries_examined':0}",
          call(200, read + " {'filter':{'n':1},'explain':true}").get("explanation"));
    }
    String search = "POST" + path + "/search {'vector':[1],'filter':{'n':1},'explain':true}";
    assertJson("1", call(200, search).at("/explanation/filter/documents_examined"));
  }

  @Test
  void rejectsNamesThatAPathCannotContain() throws Exception {
    for (String name : List.of(".", "..")) {
      call(400, "PUT /v1/collections/" + name.replace(".", "%2E") + " {}");
      call(400, "POST /v1/auth/users {'name':'" + name + "'}");
      call(400, "POST /v1/auth/roles {'name':'" + name + "'}");
    }
  }

  @Test
  void theLanguageIsAFixedPartOfTheDefinition() throws Exception {
    String create = "PUT /v1/collections/stemmed {'text_fields':['title'],'language':'%s'}";
    call(400, create.formatted("klingon"));
    assertEquals("french", call(201, create.formatted("french")).get("language").textValue());
    call(200, create.formatted("french"));
    call(409, create.formatted("german"));
    call(400, "PATCH /v1/collections/stemmed {'language':'german'}");
    call(200, "DELETE /v1/collections/stemmed");
  }

  @Test
  void writesAndReadsDocuments() throws Exception {
    String docs = " /v1/collections/docs";
    call(201, "PUT" + docs + " {'dimension':2,'text_fields':['title']}");
    String body = " {'metadata':{'title':'raft log','by':{'name':'x'}},'vector':[1,0]}";
    String revision = call(200, "PUT" + docs + "/documents/a/b" + body).get("revision").textValue();
    call(200, "POST" + docs + "/documents {'documents':[{'id':7,'vector':[0,1]}]}");
    assertEquals(revision, call(200, "GET" + docs + "/documents/a/b").get("revision").textValue());

    String patch = "PATCH" + docs + "/documents/a/b {'set':{'by.name':'y'},'if_revision':'%s'}";
    assertJson("2", call(200, patch.formatted(revision)).get("version"));
    call(412, patch.formatted(revision));
    call(412, "PUT" + docs + "/documents/7 {'if_absent':true}");
    assertJson(
        "[2]", call(200, "POST" + docs + "/update {'ids':[7],'set':{'n':1}}").get("versions"));

    assertJson("1", call(200, "POST" + docs + "/count {'filter':{'by.name':'y'}}").get("count"));
    assertEquals(1, call(200, "POST" + docs + "/get {'ids':[7,'none']}").get("documents").size());
    String page = call(200, "POST" + docs + "/query {'limit':1}").get("next_page").asText();
    JsonNode second = call(200, "POST" + docs + "/query {'limit':1,'page':'" + page + "'}");
    assertJson("'a/b'", second.at("/documents/0/id"));
    assertJson("'7'", call(200, "POST" + docs + "/search {'vector':[0,1]}").at("/hits/0/id"));
    assertJson(
        "{'text':'raft','match':true}",
        call(200, "POST" + docs + "/search {'text':'raft'}")
            .at("/hits/0/highlights/0/fragments/0"));

    call(400, "PUT" + docs + "/documents/c {'text':'there is no embedder'}");
    assertJson("true", call(200, "DELETE" + docs + "/documents/7").get("deleted"));
    call(404, "GET" + docs + "/documents/7");
  }

  @Test
  void acceptsAndReturnsVectorsInBase64() throws Exception {
    String path = " /v1/collections/packed";
    String vector = "'vector_base64':'AACAPwAAIMA='"; // [1, -2.5]
    call(201, "PUT" + path + " {'dimension':2}");
    call(200, "PUT" + path + "/documents/a {" + vector + "}");
    call(200, "POST" + path + "/documents {'documents':[{'id':'b'," + vector + "},{'id':'none'}]}");
    String put = "{'collection':'packed','documents':[{'id':'c'," + vector + "}]}";
    call(200, "POST /v1/transactions {'then':[{'put_documents':" + put + "}]}");
    for (String id : List.of("a", "b", "c")) {
      assertJson("[1.0,-2.5]", call(200, "GET" + path + "/documents/" + id).get("vector"));
    }

    String options = "'vectors':true,'vector_encoding':'base64'}";
    for (String read :
        List.of(
            "GET" + path + "/documents/a?vector_encoding=base64",
            "POST" + path + "/get {'ids':['a','none']," + options,
            "POST" + path + "/query {'limit':1," + options,
            "POST" + path + "/search {'limit':1," + vector + "," + options)) {
      JsonNode found = call(200, read);
      assertEquals(List.of("AACAPwAAIMA="), found.findValuesAsText("vector_base64"), read);
      assertEquals(List.of(), found.findValues("vector"), read);
    }

    for (String invalid :
        List.of(
            vector + ",'vector':[1,0]",
            "'vector_base64':'not base64'",
            "'vector_base64':'AACAPwAAIMAA'", // Nine bytes
            "'vector_base64':'AACAPw=='", // [1]
            "'vector_base64':'AADAfwAAgD8='")) { // [NaN, 1]
      call(400, "PUT" + path + "/documents/d {" + invalid + "}");
      call(400, "POST" + path + "/search {" + invalid + "}");
    }
    call(400, "POST" + path + "/query {'vector_encoding':'hex'}");
  }

  @Test
  void deletesByFilterOneChunkPerRequest() throws Exception {
    String many = " /v1/collections/many";
    call(201, "PUT" + many);
    for (int start : List.of(0, 600)) {
      String documents =
          IntStream.range(start, start + 600)
              .mapToObj(id -> "{'id':%d,'metadata':{'n':%d}}".formatted(id, id))
              .collect(Collectors.joining(","));
      call(200, "POST" + many + "/documents {'documents':[" + documents + "]}");
    }
    for (String unclear :
        List.of("{}", "{'filter':{}}", "{'filter':{'$and':[]}}", "{'ids':[1],'all':true}")) {
      call(400, "POST" + many + "/delete " + unclear);
    }
    String delete = "POST" + many + "/delete {'filter':{'n':{'$gte':10}}}";
    JsonNode first = call(200, delete, "Idempotency-Key", "chunk");
    assertJson("true", first.get("more"));
    assertEquals(
        first.get("deleted"), call(200, delete, "Idempotency-Key", "chunk").get("deleted"));
    assertJson("200", call(200, "POST" + many + "/count").get("count"));
    assertJson("false", call(200, delete).get("more"));
    assertJson("10", call(200, "POST" + many + "/delete {'all':true}").get("deleted"));
  }

  @Test
  void embedsTextAndReplaysTheWriteWhileTheEmbedderIsDown() throws Exception {
    HttpServer embedder =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    embedder.createContext(
        "/",
        exchange -> {
          byte[] body = "{\"data\":[{\"index\":0,\"embedding\":[1,0]}]}".getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    embedder.start();
    String texts = " /v1/collections/texts";
    String put = "PUT" + texts + "/documents/a {'text':'hello'}";
    try {
      call(
          201,
          "PUT%s {'dimension':2,'embedder':{'url':'http://127.0.0.1:%d/e','field':'body.text'}}"
              .formatted(texts, embedder.getAddress().getPort()));
      call(200, put, "Idempotency-Key", "embedded");
      JsonNode hit = call(200, "POST" + texts + "/search {'query':'hi'}").at("/hits/0");
      assertJson("{'body':{'text':'hello'}}", hit.get("metadata"));
    } finally {
      embedder.stop(0);
    }
    assertJson("1", call(200, put, "Idempotency-Key", "embedded").get("version"));
    call(502, put, "Idempotency-Key", "new");
  }

  @Test
  void aRetryWithAnIdempotencyKeyReturnsTheOriginalResponse() throws Exception {
    String put = "PUT /v1/keys/once?concern=all%s {'value':'%s'}";
    String[] key = {"Idempotency-Key", "put"};
    HttpResponse<String> first = send(200, put.formatted("", "a"), key);
    HttpResponse<String> retry = send(200, put.formatted("&timeout_ms=9000", "a"), key);
    assertEquals(first.body(), retry.body());
    assertEquals(Optional.empty(), first.headers().firstValue("Idempotency-Replayed"));
    assertEquals(Optional.of("true"), retry.headers().firstValue("Idempotency-Replayed"));
    assertJson("'IDEMPOTENCY_KEY_REUSED'", call(422, put.formatted("", "b"), key).get("code"));
    call(422, "DELETE /v1/keys/once", key);
    assertJson("1", call(200, "GET /v1/keys/once", key).get("version"));

    String grant = "POST /v1/leases {'ttl_ms':60000}";
    JsonNode lease = call(201, grant, "Idempotency-Key", "lease");
    assertEquals(
        lease.required("lease_id"), call(201, grant, "Idempotency-Key", "lease").get("lease_id"));

    call(400, put.formatted("", "a"), "Idempotency-Key", "k".repeat(256));
    call(400, "POST /kv/set {'key':'once','value':'c'}", key);
    call(400, "POST /v1/cluster/scrub", key);
  }

  @Test
  void reportsTheClusterAndRedirectsRequestsForAnotherNode() throws Exception {
    assertJson("'n1'", call(200, "GET /v1/cluster").get("leader"));
    JsonNode replication = call(200, "GET /v1/replication");
    assertJson("'async'", replication.get("mode"));
    assertJson("'n2'", replication.at("/replicas/0/id"));
    assertJson("'n1'", call(200, "GET /v1/nodes/_local").get("id"));
    assertJson("[]", call(200, "GET /v1/nodes/n1/rollbacks").get("rollbacks"));
    assertEquals(
        Optional.of("http://" + SHARED.get().node("n2").http() + "/v1/nodes/n2/resync"),
        send(307, "POST /v1/nodes/n2/resync").headers().firstValue("Location"));
    call(404, "GET /v1/nodes/n9");

    call(200, "POST /v1/cluster/scrub");
    await().until(() -> call(200, "GET /v1/cluster/scrub").get("result").asText().equals("match"));
  }

  @Test
  void aDryRunChangesNothingAndIsRejectedWhereThereIsNoPlan() throws Exception {
    JsonNode before = call(200, "GET /v1/cluster").get("epoch");
    JsonNode plan = call(200, "POST /v1/replication/promote {'dry_run':true}");
    assertJson("'n2'", plan.get("to"));
    assertFalse(plan.get("done").asBoolean());
    JsonNode failover =
        call(200, "PUT /v1/replication/auto-failover {'enabled':true,'dry_run':true}");
    assertFalse(failover.get("done").asBoolean());
    call(400, "PUT /v1/replication/mode {'mode':'sync','dry_run':true}");
    call(400, "DELETE /v1/nodes/n2?dry_run=true");
    call(400, "POST /v1/cluster/restore {'term':0,'index':1,'accept_loss':true}");
    call(409, "POST /v1/cluster/restore {'term':1,'index':1}");
    assertEquals(before, call(200, "GET /v1/cluster").get("epoch"));
  }

  @Test
  void managesUsersRolesAndTokens() throws Exception {
    String grant = "{'permission':'read','key_prefix':''}";
    call(201, "POST /v1/auth/roles {'name':'reader','grants':[" + grant + "]}");
    call(400, "POST /v1/auth/roles {'name':'bad','grants':[{'permission':'read'}]}");
    call(201, "POST /v1/auth/users {'name':'shop','roles':['reader']}");
    call(409, "POST /v1/auth/users {'name':'shop'}");
    JsonNode token = call(201, "POST /v1/auth/tokens {'user':'shop','ttl_ms':60000}");
    String[] bearer = {"Authorization", "Bearer " + token.get("secret").asText()};
    JsonNode identity = call(200, "GET /v1/auth/whoami", bearer);
    assertJson("'shop'", identity.get("name"));
    assertJson(grant, identity.at("/grants/0"));

    JsonNode listed = call(200, "GET /v1/auth").at("/tokens/0");
    assertEquals(token.get("id"), listed.get("id"));
    assertFalse(listed.has("hash") || listed.has("secret"));
    call(200, "DELETE /v1/auth/tokens/" + token.get("id").asText());
    assertJson("[]", call(200, "GET /v1/auth").get("tokens"));
  }
}
