#!/usr/bin/env bash
# jetcd: a lease keep-alive that is restarted after an outage can be discarded without any callback.
#
# Versions: io.etcd:jetcd-core 0.8.6, etcd 3.4.16 (conda-forge), Java 17.
# Expected: jetcd ends a keep-alive with onCompleted after one TTL without a response. A restarted etcd still has the lease,
#   so calling keepAlive again either renews it or reports a failure to the new observer.
# Happens: jetcd keeps one entry per lease ID. A call from inside onCompleted joins the old entry, which is removed when the
#   callback returns. A later call creates a new entry, but closing the old, completed handle removes that entry by ID.
# Why it matters: the lease expires, along with its locks and registrations, while the application holds an open keep-alive
#   that has reported no failure. Close the old handle first, then call keepAlive after onCompleted has returned.
# Seen:
#   close the old handle, then restart: lease alive, new observer called: true
#   restart, then close the old handle: lease expired, new observer called: false
#   restart inside onCompleted: lease expired, new observer called: false
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>0.8.6</version></dependency>
  </dependencies>
</project>
POM
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >install.log 2>&1 || { cat install.log; exit 2; }
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Renew.java <<'JAVA'
import io.etcd.jetcd.*;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.util.concurrent.*;

public class Renew {
  static final int TTL_SECONDS = 12;
  static volatile Process etcd;
  static Lease leases;

  static class Observer implements StreamObserver<LeaseKeepAliveResponse> {
    final CountDownLatch renewed = new CountDownLatch(1), completed = new CountDownLatch(1);
    volatile Runnable whenCompleted = () -> {};
    volatile boolean called;

    public void onNext(LeaseKeepAliveResponse response) { called = true; renewed.countDown(); }
    public void onError(Throwable error) { called = true; }
    public void onCompleted() { called = true; whenCompleted.run(); completed.countDown(); }
  }

  static class Registration {
    final long id = leases.grant(TTL_SECONDS).join().getID();
    final Observer first = new Observer(), second = new Observer();
    final CloseableClient oldHandle = leases.keepAlive(id, first);

    void restart() {
      leases.keepAlive(id, second);
    }

    void report(String label) {
      boolean alive = leases.timeToLive(id, LeaseOption.DEFAULT).join().getTTL() > 0;
      System.out.printf("%s: lease %s, new observer called: %b%n", label, alive ? "alive" : "expired", second.called);
    }
  }

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[0]);
    String url = "http://127.0.0.1:" + port;
    var command = new ProcessBuilder("env/bin/etcd", "--listen-client-urls", url, "--advertise-client-urls", url,
        "--listen-peer-urls", "http://127.0.0.1:" + (port + 1)).redirectErrorStream(true).redirectOutput(new File("server.log"));
    etcd = command.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> etcd.destroyForcibly().onExit().join()));
    leases = Client.builder().endpoints(url).waitForReady(true).build().getLeaseClient();
    Registration closeFirst = new Registration(), closeLast = new Registration(), inCallback = new Registration();
    Registration[] all = {closeFirst, closeLast, inCallback};
    inCallback.first.whenCompleted = inCallback::restart;
    for (var registration : all) {
      registration.first.renewed.await();
    }

    etcd.destroyForcibly().waitFor();
    for (var registration : all) {
      registration.first.completed.await();
    }
    etcd = command.start();
    if (leases.timeToLive(inCallback.id, LeaseOption.DEFAULT).join().getTTL() <= 0) {
      System.out.println("the leases expired before the client reconnected");
    }
    closeFirst.oldHandle.close();
    closeFirst.restart();
    closeLast.restart();
    closeLast.oldHandle.close();

    TimeUnit.SECONDS.sleep(TTL_SECONDS + 4);
    closeFirst.report("close the old handle, then restart");
    closeLast.report("restart, then close the old handle");
    inCallback.report("restart inside onCompleted");
    System.exit(0);
  }
}
JAVA
timeout 100 java -cp 'lib/*' Renew.java "${PORT:-27491}" 2>errors | tee seen || { cat errors; exit 2; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
close the old handle, then restart: lease alive, new observer called: true
restart, then close the old handle: lease expired, new observer called: false
restart inside onCompleted: lease expired, new observer called: false
SEEN
