import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Follows the replication guide of Needle, a vector database, step by step with Quorate's Java API.
 * The section comments are the guide's headings. The script needle.sh runs this class.
 */
class Needle {
  /** Returns a builder for a node with the files that `quorate certs create` wrote. */
  static EmbeddedNodeBuilder withTls(String name) {
    return Quorate.embedded()
        .name(name)
        .tls(
            Path.of("certs", name + ".pem"),
            Path.of("certs", name + "-key.pem"),
            Path.of("certs/ca.pem"));
  }

  static void main() throws Exception {
    // Primary-Replica Setup and Configuring Replication
    try (EmbeddedNode primary =
            withTls("primary")
                .primary()
                .set("replication.sync_interval_ms", "100")
                .set("replication.batch_size", "1000")
                .set("replication.compression", "true")
                .start();
        EmbeddedNode replica = withTls("replica").replicaOf(primary.address()).start()) {
      primary.client().kv().put("doc1", "text");

      // Replication Lag
      var lag = replica.replicationLag();
      System.out.printf("Lag: %s%n", lag);

      // Failover
      replica.promoteToPrimary();
      primary.demoteToReplica(replica.address());
    }

    // Setting Up a Raft Cluster
    try (EmbeddedNode node1 = Quorate.embedded().name("node1").start();
        EmbeddedNode node2 = Quorate.embedded().name("node2").join(node1.address()).start();
        EmbeddedNode node3 = Quorate.embedded().name("node3").join(node1.address()).start()) {

      // Cluster Operations
      if (node1.isLeader()) {
        System.out.println("I am the leader");
      }
      while (node1.clusterStatus().nodes().stream().filter(node -> node.voter()).count() < 3) {
        Thread.sleep(100);
      }
      var leader = node2.currentLeader().orElseThrow();
      var change = node1.stepDown();
      System.out.printf("%s leads after %s%n", change.leader(), leader);

      // Client Usage
      try (QuorateClient client =
          QuorateClient.builder()
              .endpoints(node1.address(), node2.address(), node3.address())
              .timeout(Duration.ofSeconds(30))
              .build()) {
        var documents = client.collection("documents");
        documents.create(CollectionOptions.vectors(3, DistanceMetric.COSINE));
        float[] vector = {0.1f, 0.9f, 0};
        float[] query = {0, 1, 0};
        var metadata = Map.of("lang", "en");
        documents.insert("doc1", vector, metadata);
        var results = documents.search(query, 10);
        System.out.printf("Found: %s%n", results.hits().getFirst().document().id());

        // Read Preferences
        for (var preference :
            new ReadPreference[] {
              ReadPreference.PRIMARY, ReadPreference.NEAREST, ReadPreference.SECONDARY
            }) {
          results = documents.withReadPreference(preference).search(query, 10);
          System.out.println(results.header().node());
        }

        // LoadBalancer: round-robin reads across the replicas
        var balanced = documents.withReadPreference(ReadPreference.SECONDARY);
        for (var i = 0; i < 2; i++) {
          System.out.println(balanced.search(query, 10).header().node());
        }

        // Write Concerns
        documents.withWriteConcern(WriteConcern.PRIMARY).upsert("doc1", vector, metadata);
        documents.withWriteConcern(WriteConcern.MAJORITY).upsert("doc1", vector, metadata);
        documents.withWriteConcern(WriteConcern.ALL).upsert("doc1", vector, metadata);

        // Read Consistency
        documents.withConsistency(Consistency.LINEARIZABLE).search(query, 10);
        documents.withConsistency(Consistency.EVENTUAL).search(query, 10);
      }

      // Cluster Status
      var status = node1.clusterStatus();
      System.out.printf("Leader: %s%n", status.leader().orElse("none"));
      System.out.printf("Term: %d%n", status.term());
      System.out.printf("Committed index: %d%n", status.commitIndex());
      for (var peer : status.nodes()) {
        System.out.printf(
            "  %s - %s (lag: %s)%n", peer.name(), peer.state(), peer.progress().lag());
      }
    }
  }
}
