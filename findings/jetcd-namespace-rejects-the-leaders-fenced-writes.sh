#!/usr/bin/env bash
# jetcd: on a client with a namespace, an election's leader fails its own ownership check, but a lock's holder passes it.
#
# Versions: io.etcd:jetcd-core 0.8.7, etcd 3.4.23 (Debian 12), Java 17.
# Expected: a leader fences its writes by comparing the creation revision of its LeaderKey in a transaction, and a namespace
#   is transparent to the application.
# Happens: lock() and leader() remove the namespace from the key that they return, but campaign() does not. The transaction
#   adds the namespace again and compares a key that does not exist.
# Why it matters: once a namespace is configured, every winner concludes that it has lost the leadership, and no call fails.
#   Remove the namespace from the key before passing it to the KV client.
# Seen:
#   namespace ""
#     lock() returned lock/LEASE, fenced write applied: true
#     campaign() returned election/LEASE, fenced write applied: true
#     leader() returned election/LEASE, fenced write applied: true
#   namespace "app/"
#     lock() returned lock/LEASE, fenced write applied: true
#     campaign() returned app/election/LEASE, fenced write applied: false
#     leader() returned election/LEASE, fenced write applied: true
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27507}
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>0.8.7</version></dependency>
  </dependencies>
</project>
POM
{
  apt-get download etcd-server=3.4.23-4+b4 && dpkg -x etcd-server_*.deb . &&
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

url=http://127.0.0.1:$port
usr/bin/etcd --listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do curl -fs "$url/health" >/dev/null && break; sleep 0.5; done

cat >Fence.java <<'JAVA'
import io.etcd.jetcd.*;
import io.etcd.jetcd.op.*;
import io.etcd.jetcd.options.PutOption;

public class Fence {
  static ByteSequence bytes(String text) {
    return ByteSequence.from(text.getBytes());
  }

  static void write(Client client, String source, ByteSequence key, long revision) {
    boolean applied = client.getKVClient().txn()
        .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(revision)))
        .Then(Op.put(bytes("result"), bytes(source), PutOption.DEFAULT))
        .commit().join().isSucceeded();
    System.out.printf("  %s returned %s, fenced write applied: %b%n", source, key.toString().replaceFirst("[^/]+$", "LEASE"), applied);
  }

  public static void main(String[] args) {
    for (String namespace : new String[] {"", "app/"}) {
      System.out.printf("namespace \"%s\"%n", namespace);
      Client client = Client.builder().endpoints(args[0]).namespace(bytes(namespace)).build();
      long lease = client.getLeaseClient().grant(600).join().getID();
      var lock = client.getLockClient().lock(bytes("lock"), lease).join();
      write(client, "lock()", lock.getKey(), lock.getHeader().getRevision());
      var winner = client.getElectionClient().campaign(bytes("election"), lease, bytes("n1")).join().getLeader();
      write(client, "campaign()", winner.getKey(), winner.getRevision());
      var leader = client.getElectionClient().leader(bytes("election")).join().getKv();
      write(client, "leader()", leader.getKey(), winner.getRevision());
    }
    System.exit(0);
  }
}
JAVA
timeout 60 java -cp 'lib/*' Fence.java "$url" 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
namespace ""
  lock() returned lock/LEASE, fenced write applied: true
  campaign() returned election/LEASE, fenced write applied: true
  leader() returned election/LEASE, fenced write applied: true
namespace "app/"
  lock() returned lock/LEASE, fenced write applied: true
  campaign() returned app/election/LEASE, fenced write applied: false
  leader() returned election/LEASE, fenced write applied: true
SEEN
