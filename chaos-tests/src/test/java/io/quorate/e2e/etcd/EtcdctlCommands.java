package io.quorate.e2e.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The tests of etcdctl that run both with and without TLS and access control. */
abstract class EtcdctlCommands {
  /** Returns a client of one of three nodes that may read and write the prefix {@code app/}. */
  abstract Etcdctl etcdctl();

  @Test
  void putsGetsAndDeletes() throws Exception {
    Etcdctl etcdctl = etcdctl();
    long first = etcdctl.revision("put app/kv/a 1");
    assertEquals("OK\napp/kv/a\n1", etcdctl.run("put app/kv/a 2 --prev-kv"));
    assertEquals("OK", etcdctl.run("put app/kv/b 3"));
    assertEquals("app/kv/a\n2\napp/kv/b\n3", etcdctl.run("get app/kv/ --prefix"));
    assertEquals("app/kv/b\n3", etcdctl.run("get app/kv/ --prefix --order=DESCEND --limit=1"));
    assertEquals("2\napp/kv/a\n2\napp/kv/b\n3", etcdctl.run("del app/kv/ --prefix --prev-kv"));
    assertEquals("", etcdctl.run("get app/kv/a"));
    assertEquals("app/kv/a\n1", etcdctl.run("get app/kv/ --prefix --rev=" + first));
  }

  @Test
  void watchesPastAndNewChanges() throws Exception {
    Etcdctl etcdctl = etcdctl();
    long first = etcdctl.revision("put app/w/a 1");
    try (Program watch = etcdctl.start("watch app/w/ --prefix --prev-kv --rev=" + first)) {
      watch.awaitOutput("PUT");
      String lease = etcdctl.grantLease();
      etcdctl.run("put app/w/a 2 --lease=" + lease);
      etcdctl.run("lease revoke " + lease);
      watch.awaitOutput("DELETE\napp/w/a\n2\napp/w/a");
      assertEquals(
          "PUT app/w/a 1 PUT app/w/a 1 app/w/a 2 DELETE app/w/a 2 app/w/a",
          watch.output().replace('\n', ' '));
    }
  }

  @Test
  void runsEitherBranchOfATransaction() throws Exception {
    for (String expected : List.of("SUCCESS\n\nOK\n\napp/t/a\n1", "FAILURE\n\n1")) {
      assertEquals(
          expected,
          etcdctl()
              .txn(
                  "create(\"app/t/a\") = \"0\"",
                  "put app/t/a 1\nget app/t/ --prefix",
                  "del app/t/a")
              .awaitSuccess());
    }
  }

  @Test
  void aLockWaitsForItsHolder() throws Exception {
    Etcdctl etcdctl = etcdctl();
    try (Program holder = etcdctl.start("lock app/lock --ttl=3600")) {
      holder.awaitOutput("app/lock/");
      try (Program waiter = etcdctl.start("lock app/lock --ttl=3600 echo acquired")) {
        awaitTwoKeys("app/lock/");
        assertEquals("", waiter.output());
        holder.terminate();
        assertEquals("acquired", waiter.awaitSuccess());
      }
    }
    assertEquals("", etcdctl.run("get app/lock/ --prefix"));
  }

  @Test
  void theNextCandidateIsElectedWhenTheLeaderResigns() throws Exception {
    Etcdctl etcdctl = etcdctl();
    try (Program observer = etcdctl.start("elect app/election --listen");
        Program first = etcdctl.start("elect app/election first")) {
      first.awaitOutput("first");
      observer.awaitOutput("first");
      try (Program second = etcdctl.start("elect app/election second")) {
        awaitTwoKeys("app/election/");
        assertEquals("", second.output());
        first.terminate();
        first.awaitSuccess();
        second.awaitOutput("second");
        observer.awaitOutput("second");
        assertEquals(first.output() + "\n" + second.output(), observer.output());
      }
    }
  }

  @Test
  void reachesEveryMemberAtItsListedAddress() throws Exception {
    Etcdctl etcdctl = etcdctl();
    JsonNode members = etcdctl.json("member list");
    assertEquals(Set.of("n1", "n2", "n3"), Set.copyOf(members.findValuesAsText("name")));
    Set<String> ids = Set.copyOf(members.findValuesAsText("ID"));
    // The option --cluster would request the member list without the user's password.
    Etcdctl all =
        etcdctl.with(
            "ENDPOINTS",
            String.join(
                ",",
                members.findValues("clientURLs").stream()
                    .map(urls -> urls.path(0).asText())
                    .toList()));
    JsonNode statuses = all.json("endpoint status");
    assertEquals(ids, Set.copyOf(statuses.findValuesAsText("member_id")));
    assertTrue(ids.contains(statuses.findPath("leader").asText()), statuses::toString);
    String health = all.run("endpoint health");
    assertEquals(3, health.lines().filter(line -> line.contains("is healthy")).count(), health);
  }

  private void awaitTwoKeys(String prefix) {
    await().until(() -> etcdctl().json("get --prefix " + prefix).path("count").asInt() == 2);
  }
}
