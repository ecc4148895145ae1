package io.quorate.e2e.http;

import static io.quorate.e2e.http.OpenApiClient.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.testing.EventReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests keys, transactions, leases, watches and locks under /v1, with a primary and a replica in
 * this JVM.
 */
@Timeout(60)
class KeyApiIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("key-api").inProcess().nodes(2).primary("async"));

  private final HttpClient http = HttpClient.newHttpClient();

  private final String primaryUrl = "http://" + SHARED.get().node(1).http();
  private final String replicaUrl = "http://" + SHARED.get().node(2).http();
  private final OpenApiClient primary = new OpenApiClient(http, primaryUrl);
  private final OpenApiClient replica = new OpenApiClient(http, replicaUrl);

  @AfterEach
  void disconnect() {
    http.shutdownNow();
  }

  @Test
  void aRevisionConditionDetectsARecreatedKey() throws Exception {
    String first =
        text(primary.call("putKey", "{'key':'cas','value':'1','if_revision':'0'}"), "revision");
    primary.fail(412, "putKey", "{'key':'cas','value':'x','if_revision':'0'}");
    primary.fail(412, "putKey", "{'key':'cas','value':'x','if_version':0}");
    primary.fail(412, "deleteKey", "{'key':'cas','if_revision':'0'}");
    assertFields(
        "{'deleted':true,'previous':{'value':'1'}}",
        primary.call("deleteKey", "{'key':'cas','if_version':1,'return_previous':true}"));
    primary.fail(404, "getKey", "{'key':'cas'}");
    String second =
        text(primary.call("putKey", "{'key':'cas','value':'2','if_absent':true}"), "revision");

    String update = "{'key':'cas','value':'3','if_revision':'%s','return_previous':true}";
    assertFields(
        "{'current_revision':'" + second + "','current_version':1,'outcome':'NOT_APPLIED'}",
        primary.fail(412, "putKey", update.formatted(first)));
    assertFields(
        "{'version':2,'create_revision':'" + second + "','previous':{'value':'2'}}",
        primary.call("putKey", update.formatted(second)));
  }

  @Test
  void anyKeyCanBeAddressedInThePathOrTheQuery() throws Exception {
    String key = "{'key':'a//b/../c?+ %é/'";
    primary.call("putKeyByQuery", key + ",'value':''}");
    assertFields(key + ",'value':''}", primary.call("getKey", key + "}"));
    assertFields("{'deleted':true}", primary.call("deleteKeyByQuery", key + "}"));

    String binary = "{'key_base64':'/wA=','value_base64':'/v8='}";
    primary.call("putKeyByQuery", binary);
    assertFields(binary, primary.call("getKeyByQuery", "{'key_base64':'_wA'}"));
    assertFields(binary, primary.call("batchGetKeys", "{'keys_base64':['/wA=']}").at("/items/0"));
  }

  @Test
  void anyLockOrDocumentCanBeAddressedInTheQuery() throws Exception {
    String name = "https://a//b/../c?+ %é\uFFFD/";
    String lease = primary.call("grantLease", "{'ttl_ms':60000}").get("lease_id").asText();
    String lock = "{'name':'" + name + "'";
    String request = lock + ",'lease_id':'" + lease + "'}";
    assertFields("{'acquired':true}", primary.call("acquireLockByQuery", request));
    for (String operation : List.of("getLock", "getLockByQuery")) {
      assertFields(
          "{'key':'" + name + "/.lock'}", primary.call(operation, lock + "}").get("holder"));
    }
    assertFields("{'released':true}", primary.call("releaseLockByQuery", request));
    primary.call("revokeLease", "{'lease_id':'" + lease + "'}");

    primary.call("createCollection", "{'collection':'pages'}");
    String document = "{'collection':'pages','id':'" + name + "'";
    primary.call("putDocumentByQuery", document + ",'if_absent':true}");
    primary.call("updateDocumentByQuery", document + ",'set':{'n':1}}");
    for (String operation : List.of("getDocument", "getDocumentByQuery")) {
      assertFields("{'id':'" + name + "','version':2}", primary.call(operation, document + "}"));
    }
    assertFields("{'deleted':true}", primary.call("deleteDocumentByQuery", document + "}"));
  }

  @Test
  void aKeyReportsItsTtlAndExpires() throws Exception {
    primary.call("putKey", "{'key':'ttl','value':'v','ttl_ms':600000}");
    assertTrue(primary.call("getKey", "{'key':'ttl'}").get("ttl_ms").asLong() > 500_000);
    try (var events = watch(replicaUrl, "key=ttl")) {
      primary.call("putKey", "{'key':'ttl','value':'v','ttl_ms':1}");
      assertFields("{'type':'put'}", events.nextChange());
      assertFields("{'type':'expire','key':'ttl'}", events.nextChange());
    }
  }

  @Test
  void aRangeDeleteWithoutAnEndHasNoUpperBound() throws Exception {
    primary.call("putKeyByQuery", "{'key_base64':'////','value':'v'}");
    assertFields(
        "{'deleted':1}",
        json(send(primaryUrl, "DELETE /v1/keys?start_base64=////&unbounded=true").body()));
  }

  @Test
  void rangesAreListedAndDeletedInPages() throws Exception {
    for (String key : List.of("r/1", "r/2", "r/3", "r0")) {
      primary.call("putKey", "{'key':'" + key + "','value':'v'}");
    }
    JsonNode page = primary.call("listKeys", "{'prefix':'r/','limit':2,'snapshot':true}");
    assertEquals(List.of("r/1", "r/2"), page.get("items").findValuesAsText("key"));
    assertFields(
        "{'deleted':2,'more':true}", primary.call("deleteKeys", "{'prefix':'r/','limit':2}"));
    assertFields("{'deleted':1,'more':false}", primary.call("deleteKeys", "{'prefix':'r/'}"));

    page = primary.call("listKeys", "{'prefix':'r/','page':'" + text(page, "next_page") + "'}");
    assertEquals(List.of("r/3"), page.get("items").findValuesAsText("key"));
    assertFalse(page.has("next_page"));
    JsonNode rest = primary.call("listKeys", "{'start':'r','end':'s','keys_only':true}");
    assertEquals(List.of("r0"), rest.get("items").findValuesAsText("key"));
    assertFalse(rest.at("/items/0").has("value"));
    assertEquals(
        List.of("r0"),
        primary.call("batchGetKeys", "{'keys':['r/1','r0']}").findValuesAsText("key"));
  }

  @Test
  void rangesAreCountedAndListedInDescendingOrder() throws Exception {
    for (String key : List.of("d.", "d/", "d/1", "d/2", "d0")) {
      primary.call("putKey", "{'key':'" + key + "','value':'v'}");
    }
    JsonNode page = primary.call("listKeys", "{'prefix':'d/','limit':2,'descending':true}");
    assertEquals(List.of("d/2", "d/1"), page.get("items").findValuesAsText("key"));
    assertFalse(page.has("count"));
    String next = "{'prefix':'d/','page':'" + text(page, "next_page") + "','descending':%s}";
    primary.fail(400, "listKeys", next.formatted(false));
    page = primary.call("listKeys", next.formatted(true));
    assertEquals(List.of("d/"), page.get("items").findValuesAsText("key"));
    assertFalse(page.has("next_page"));

    String count = "{'prefix':'d/','count_only':true%s}";
    assertFields("{'count':3,'items':[]}", primary.call("listKeys", count.formatted("")));
    page = primary.call("listKeys", count.formatted(",'limit':2,'snapshot':true"));
    assertFields("{'count':2}", page);
    primary.call("deleteKeys", "{'prefix':'d/'}");
    page = primary.call("listKeys", count.formatted(",'page':'" + text(page, "next_page") + "'"));
    assertFields("{'count':1}", page);
    assertFalse(page.has("next_page"));
    assertFields("{'count':0}", primary.call("listKeys", count.formatted("")));
  }

  @Test
  void aTransactionRunsOneBranch() throws Exception {
    String transaction =
        """
        {'compares':[{'key':'t/1','create_revision':'0'},{'key':'t/2','relation':'<','version':1}],
         'then':[{'put':{'key':'t/1','value':'a'}},{'put':{'key':'t/2','value':'b','ttl_ms':600000}}],
         'otherwise':[{'get':{'key':'t/1'}},{'get':{'key':'t/9'}},{'delete':{'key':'t/1','return_previous':true}},
                 {'delete_range':{'prefix':'t/'}}]}\
        """;
    JsonNode first = primary.call("runTransaction", transaction);
    assertFields("{'succeeded':true,'results':[{'put':{'version':1}},{'put':{}}]}", first);
    assertFields(
        """
        {'succeeded':false,'results':[{'get':{'found':true,'value':'a','revision':'%s'}},
          {'get':{'found':false}},{'delete':{'previous':{'value':'a'}}},{'delete_range':{'deleted':1}}]}\
        """
            .formatted(text(first, "revision")),
        primary.call("runTransaction", transaction));
  }

  @Test
  void aTransactionComparesAndReadsRangesAtAnyLevel() throws Exception {
    JsonNode result =
        primary.call(
            "runTransaction",
            """
            {'compares':[{'prefix':'nest/','exists':false}],
             'then':[{'put':{'key':'nest/1','value':'a'}},{'put':{'key':'nest/2','value':'b'}},
               {'transaction':{'compares':[{'start':'nest/','end':'nest0','exists':true}],'otherwise':[
                 {'get_range':{'prefix':'nest/','descending':true,'limit':1}},
                 {'get_range':{'prefix':'nest/','count_only':true}},
                 {'get_range':{'start':'nest/','end':'nest/2','keys_only':true}}]}}]}
            """);
    JsonNode nested = result.at("/results/2/transaction");
    assertFields(
        """
        {'succeeded':false,'results':[{'get_range':{'items':[{'value':'b'}],'more':true}},
          {'get_range':{'items':[],'count':2}},{'get_range':{'items':[{'key':'nest/1'}]}}]}
        """,
        nested);
    assertFalse(nested.at("/results/2/get_range/items/0").has("value"), nested.toString());
  }

  @ParameterizedTest
  @CsvSource({"8, 200", "9, 400", "33, 400", "10000, 400"})
  void theDepthOfATransactionIsLimited(int levels, int status) throws Exception {
    String body = "{'then':[{'transaction':".repeat(levels - 1) + "{}" + "}]}".repeat(levels - 1);
    HttpResponse<String> response = send(primaryUrl, "POST /v1/transactions " + body);
    assertEquals(status, response.statusCode(), response.body());
  }

  @Test
  void aTransactionChangesDocumentsAndAWatchSeesThem() throws Exception {
    primary.call("createCollection", "{'collection':'c','dimension':2}");
    try (var events = watch(primaryUrl, "collection=c")) {
      assertFields(
          """
          {'succeeded':true,'results':[{'put_documents':{'versions':[1]}},
            {'update_documents':{'versions':[2]}},{'delete_documents':{'deleted':1}}]}\
          """,
          primary.call(
              "runTransaction",
              """
              {'compares':[{'collection':'c','key':'d','exists':false}],'then':[
                {'put_documents':{'collection':'c','documents':[{'id':'d','metadata':{'n':1},'vector':[1,0]}]}},
                {'update_documents':{'collection':'c','ids':['d'],'set':{'n':2}}},
                {'delete_documents':{'collection':'c','ids':['d']}}]}\
              """));
      assertFields(
          "{'type':'put','document':{'id':'d','metadata':{'n':1}},'last_in_transaction':false}",
          events.nextChange());
    }
  }

  @Test
  void pastStatesRequireTheSetting() throws Exception {
    String revision = text(primary.call("putKey", "{'key':'past','value':'1'}"), "revision");
    primary.call("putKey", "{'key':'past','value':'2'}");
    for (String path :
        List.of("keys/past?at_revision=" + revision, "watch?key=past&previous=true")) {
      HttpResponse<String> response = send(primaryUrl, "GET /v1/" + path);
      assertEquals(410, response.statusCode(), response.body());
      assertTrue(response.body().contains("watch.previous_values"), response.body());
    }
  }

  @Test
  void revokingALeaseDeletesItsKeys() throws Exception {
    String id = "{'lease_id':'9223372036854775807'";
    assertFields(id + ",'ttl_ms':600000}", primary.call("grantLease", id + ",'ttl_ms':600000}"));
    primary.fail(409, "grantLease", id + ",'ttl_ms':600000}");
    primary.call("putKey", "{'key':'leased','value':'v','lease_id':'9223372036854775807'}");
    assertFields("{'lease_id':'9223372036854775807'}", primary.call("getKey", "{'key':'leased'}"));
    assertFields(id + ",'remaining_ms':600000}", primary.call("keepLeaseAlive", id + "}"));
    assertFields(id + ",'keys':1}", primary.call("getLease", id + "}"));
    assertFields(
        "{'items':[" + id + "}]}", primary.call("listLeases", "{'page':'9223372036854775807'}"));
    assertFields("{'keys_deleted':1}", primary.call("revokeLease", id + "}"));
    primary.fail(404, "getLease", id + "}");
    primary.fail(404, "keepLeaseAlive", id + "}");
  }

  @Test
  void aLockIsHandedOverWithAGreaterFencingToken() throws Exception {
    String first = lockRequest();
    String second = lockRequest();
    primary.fail(404, "getLock", "{'name':'jobs/1'}");
    JsonNode held = primary.call("acquireLock", first + ",'value':'a'}");
    JsonNode refused = primary.call("acquireLock", second + "}");
    assertFields("{'acquired':false,'holder':{'value':'a'}}", refused);
    assertFalse(refused.has("fencing_token"));
    assertEquals(held.get("holder"), replica.call("getLock", "{'name':'jobs/1'}").get("holder"));

    var waiter = new FutureTask<>(() -> primary.call("acquireLock", second + ",'wait_ms':30000}"));
    Thread.ofVirtual().start(waiter);
    String holderKey = text(held.get("holder"), "key");
    assertFields("{'released':true}", primary.call("releaseLock", first + "}"));
    assertTrue(waiter.get().get("fencing_token").asLong() > held.get("fencing_token").asLong());
    try (var events = watch(primaryUrl, "key=" + holderKey + "&after=" + text(held, "token"))) {
      assertFields("{'type':'delete'}", events.nextChange());
    }
  }

  @Test
  void aLockWaitEndsWhenItsClientDisconnects() throws Exception {
    try (Socket socket = waitForHeldLock("disconnected", 60_000)) {
      socket.shutdownOutput();
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertTrue(response.startsWith("HTTP/1.1 504"), response);
      assertTrue(response.contains("the wait was canceled"), response);
    }
  }

  @Test
  void aRequestThatIsPipelinedBehindALockWaitDoesNotCancelIt() throws Exception {
    try (Socket socket = waitForHeldLock("pipelined", 1_500)) {
      String probe = "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(probe.getBytes(UTF_8));
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertTrue(response.startsWith("HTTP/1.1 200"), response);
      assertTrue(response.contains("\"acquired\":false"), response);
    }
  }

  /** Acquires a lock, and returns a connection on which another lease is waiting for it. */
  private Socket waitForHeldLock(String name, int waitMs) throws Exception {
    String holder = text(primary.call("grantLease", "{'ttl_ms':600000}"), "lease_id");
    String waiter = text(primary.call("grantLease", "{'ttl_ms':600000}"), "lease_id");
    primary.call("acquireLock", "{'name':'%s','lease_id':'%s'}".formatted(name, holder));
    String body = "{\"lease_id\":\"%s\",\"wait_ms\":%d}".formatted(waiter, waitMs);
    String head =
        "PUT /v1/locks/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
            .formatted(name, body.length());
    URI address = URI.create(primaryUrl);
    var socket = new Socket(address.getHost(), address.getPort());
    socket.setSoTimeout(20_000);
    socket.getOutputStream().write((head + body).getBytes(UTF_8));
    await().until(() -> send(primaryUrl, "GET /v1/keys?prefix=" + name).body().contains(waiter));
    return socket;
  }

  /** Grants a lease, and returns the unterminated JSON of a lock request with it. */
  private String lockRequest() throws Exception {
    JsonNode lease = primary.call("grantLease", "{'ttl_ms':600000}");
    return "{'name':'jobs/1','lease_id':'" + text(lease, "lease_id") + "'";
  }

  @Test
  void aWatchResumesOnAnotherNodeFromTheLastEventId() throws Exception {
    primary.call("putKey", "{'key':'w/1','value':'a'}");
    String cursor;
    try (var events = watch(primaryUrl, "prefix=w/&snapshot=true")) {
      assertFields("{'type':'put','key':'w/1','value':'a','snapshot':true}", events.nextChange());
      JsonNode complete = events.nextChange();
      assertFields("{'type':'snapshot_complete'}", complete);
      cursor = text(complete, "cursor");
    }
    String revision = text(primary.call("deleteKey", "{'key':'w/1'}"), "revision");
    var resumed =
        HttpRequest.newBuilder(URI.create(replicaUrl + "/v1/watch?prefix=w/&snapshot=true"))
            .header("Last-Event-ID", cursor);
    try (var events = new EventReader(http, resumed)) {
      JsonNode delete = events.nextChange();
      assertFields(
          "{'type':'delete','key':'w/1','last_in_transaction':true,'revision':'" + revision + "'}",
          delete);
      assertFalse(delete.has("value"));
    }
  }

  @Test
  void aReplicaServesReadsAtEveryLevel() throws Exception {
    String token = text(primary.call("putKey", "{'key':'k','value':'v','concern':'all'}"), "token");
    for (String options :
        List.of(
            "'token':'" + token + "'",
            "'consistency':'session','token':'" + token + "'",
            "'consistency':'at-least:" + token + "'",
            "'consistency':'linearizable','timeout_ms':30000",
            "'consistency':'lease'",
            "'consistency':'bounded:10s'",
            "'consistency':'eventual'")) {
      assertFields(
          "{'value':'v','header':{'node':'n2'}}",
          replica.call("getKey", "{'key':'k'," + options + "}"));
    }
  }

  @Test
  void aReplicaRedirectsWritesToThePrimary() throws Exception {
    String target = "/v1/keys/a%2Fb?concern=all";
    HttpResponse<String> response = send(replicaUrl, "PUT " + target + " {'value':'v'}");
    assertEquals(307, response.statusCode(), response.body());
    assertEquals(primaryUrl + target, response.headers().firstValue("Location").orElse(""));
    assertFields("{'code':'NOT_LEADER','outcome':'NOT_APPLIED'}", json(response.body()));
    assertEquals(503, send(replicaUrl, "DELETE /kv/del/k").statusCode());
    String rejection = send(replicaUrl, "POST /kv/set {'key':'k','value':'v'}").body();
    assertTrue(rejection.contains("the primary at " + primaryUrl), rejection);
  }

  /** gRPC's error depends on whether the response arrives before the call starts. */
  @RepeatedTest(10)
  void theJavaClientRecognizesTheHttpPort() {
    try (var client = QuorateClient.connect(primaryUrl + "?timeout=200ms")) {
      await()
          .until(() -> {
            String failure =
                assertThrows(QuorateException.class, () -> client.kv().get("k")).toString();
            assertFalse(failure.contains("unknown reason"), failure);
            return failure.contains("is the HTTP port");
          });
    }
  }

  @ParameterizedTest
  @CsvSource({"If-Match, \"1\"", "If-None-Match, *"})
  void aWriteWithAPreconditionHeaderIsRejected(String header, String value) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(primaryUrl + "/v1/keys/guarded"))
            .headers("Content-Type", "application/json", header, value);
    var put = request.PUT(BodyPublishers.ofString("{\"value\":\"v\"}")).build();
    HttpResponse<String> response = http.send(put, BodyHandlers.ofString());
    assertEquals(400, response.statusCode(), response.body());
    assertTrue(response.body().contains(header + " header is not supported"), response.body());
    assertEquals(404, http.send(request.GET().build(), BodyHandlers.ofString()).statusCode());
  }

  @Test
  void aRangeOfTheLongestKeysCanBeListedAndRedirected() throws Exception {
    String prefix = "%C3%A9".repeat(2047);
    for (String suffix : List.of("a", "b")) {
      send(primaryUrl, "PUT /v1/keys/" + prefix + suffix + " {'value':'v'}");
    }
    String range = "/v1/keys?limit=1&start=" + prefix + "a&end=" + prefix + "z";
    String page = text(json(send(primaryUrl, "GET " + range).body()), "next_page");
    assertEquals(200, send(primaryUrl, "GET " + range + "&page=" + page).statusCode());
    assertEquals(307, send(replicaUrl, "DELETE " + range).statusCode());
    assertEquals(200, send(primaryUrl, "DELETE /v1/keys?prefix=" + prefix).statusCode());
  }

  @Test
  void aRejectedRequestLineAnnouncesThatTheConnectionCloses() throws Exception {
    HttpResponse<String> response = send(primaryUrl, "GET /v1/keys/a%00b");
    assertEquals(400, response.statusCode(), response.body());
    assertEquals("close", response.headers().firstValue("Connection").orElse(""));
  }

  @Test
  void anEndpointWithoutABodyAcceptsAnEmptyOne() throws Exception {
    assertEquals(200, send(primaryUrl, "DELETE /v1/keys/absent {}").statusCode());
    var chunked =
        HttpRequest.newBuilder(URI.create(primaryUrl + "/v1/keys/absent"))
            .method("DELETE", BodyPublishers.ofInputStream(InputStream::nullInputStream));
    assertEquals(200, http.send(chunked.build(), BodyHandlers.ofString()).statusCode());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "PUT /v1/keys/x {}                                    | value\\\" is missing",
        "PUT /v1/keys/x {'value':'v','ttl_ms':0}              | ttl_ms must be from 1 to",
        "PUT /v1/keys/x {'value':'v','if_revision':5}         | must be a string",
        "PUT /v1/keys/x {'value':'v','if_revision':'-1'}      | if_revision must be from 0 to",
        "PUT /v1/keys/x {'value':'v','value_base64':'AA=='}   | cannot be combined",
        "PUT /v1/keys/x {'value':'v','key':'y'}               | belongs in the path",
        "PUT /v1/keys/x?if_revision=1 {'value':'v'}           | unknown query parameter",
        "PUT /v1/keys/x?concern=some {'value':'v'}            | must be default, majority",
        "DELETE /v1/keys/x?if_version=1&if_version=2          | is repeated",
        "DELETE /v1/keys/x?if_version=1&if_revision=2         | only one of",
        "DELETE /v1/keys/x?if_version=                        | if_version",
        "DELETE /v1/keys/x?if_revision=                       | if_revision must be from 0 to",
        "DELETE /v1/keys/x {'if_revision':'1'}                | takes no body",
        "DELETE /v1/keys/x [1]                                | JSON object",
        "DELETE /v1/nodes/n2 {'dry_run':true}                 | takes no body",
        "POST /v1/cluster/step-down {'dry_run':true}          | takes no body",
        "DELETE /v1/keys/                                     | requires a",
        "DELETE /v1/keys?prefix=                              | unbounded",
        "DELETE /v1/keys?start=a&end=                         | unbounded",
        "DELETE /v1/keys?start=a                              | unbounded",
        "GET /v1/key                                          | key\\\" is missing",
        "GET /v1/key?key=%FF                                  | must be valid UTF-8",
        "GET /v1/keys/x?key_base64=AA                         | unknown query parameter",
        "GET /v1/keys/x?consistency=bounded:0ms               | staleness bound",
        "GET /v1/keys/x?consistency=at-least                  | requires",
        "GET /v1/keys/x?token=x                               | invalid consistency token",
        "GET /v1/keys/x?timeout_ms=0                          | timeout_ms must be from 1 to",
        "GET /v1/keys?prefix=a&start=b                        | cannot be combined",
        "GET /v1/keys/x?at_revision=0                         | at_revision must be from 1 to",
        "GET /v1/keys?limit=0                                 | must be from 1 to",
        "GET /v1/keys?page=AAAA                               | page",
        "GET /v1/watch?key=a&prefix=a                         | exactly one of",
        "GET /v1/watch?key=a&cursor=x                         | cursor",
        "PUT /v1/locks/x {'lease_id':'1','wait_ms':60001}     | must be from 0 to 60000",
        "DELETE /v1/locks/x                                   | lease_id\\\" is missing",
        "POST /v1/leases {}                                   | ttl_ms\\\" is missing",
        "POST /v1/transactions {'compares':[{'key':'a'}]}      | exactly one of revision",
        "POST /v1/transactions {'then':[{}]}                  | exactly one of put",
        "POST /v1/transactions {'otherwise':[null]}                | otherwise\\\" must not contain"
            + " null",
      })
  void invalidRequestsAreRejected(String request, String message) throws Exception {
    HttpResponse<String> response = send(primaryUrl, request);
    assertEquals(400, response.statusCode(), response.body());
    assertTrue(response.body().contains(message), response.body());
  }

  /** Sends a request that is given as "METHOD /path" and an optional JSON body. */
  private HttpResponse<String> send(String server, String request) throws Exception {
    String[] parts = request.split(" ", 3);
    return http.send(
        HttpRequest.newBuilder(URI.create(server + parts[1]))
            .header("Content-Type", "application/json")
            .method(
                parts[0],
                parts.length == 3
                    ? BodyPublishers.ofString(parts[2].replace('\'', '"'))
                    : BodyPublishers.noBody())
            .build(),
        BodyHandlers.ofString());
  }

  private EventReader watch(String server, String query) throws Exception {
    return new EventReader(http, HttpRequest.newBuilder(URI.create(server + "/v1/watch?" + query)));
  }

  private static String text(JsonNode object, String field) {
    return object.get(field).asText();
  }

  /** Asserts that the actual JSON has all expected fields. It may have others. */
  private static void assertFields(String expected, JsonNode actual) throws IOException {
    assertTrue(contains(actual, json(expected)), "expected " + expected + " in " + actual);
  }

  private static boolean contains(JsonNode actual, JsonNode expected) {
    if (expected.isArray()) {
      boolean matches = actual.size() == expected.size();
      for (int i = 0; i < expected.size(); i++) {
        matches &= contains(actual.path(i), expected.get(i));
      }
      return matches;
    }
    return expected.isObject()
        ? actual.isObject()
            && expected
                .propertyStream()
                .allMatch(f -> contains(actual.path(f.getKey()), f.getValue()))
        : expected.equals(actual);
  }
}
