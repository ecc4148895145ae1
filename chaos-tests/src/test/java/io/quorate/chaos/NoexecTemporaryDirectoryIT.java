package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.harness.os.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node loads Netty's native libraries on a hardened host, or says that it cannot. */
class NoexecTemporaryDirectoryIT {
  private static final String WARNING = "epoll library could not be loaded";

  @Test
  void loadsTheLibrariesFromTheDataDirectory(@TempDir Path temporary) throws Exception {
    Privileged.require("mounting a file system", FaultInjectionPrivileges.missingForMounts());
    Shell.run("mount", "-t", "tmpfs", "-o", "noexec", "none", temporary.toString());
    try {
      Cluster.named("noexec-tmp")
          .nodes(1)
          .jvm(List.of("-Djava.io.tmpdir=" + temporary))
          .run(cluster -> {
            var node = cluster.node(1);
            var mapped = Files.readString(Path.of("/proc", Long.toString(node.pid()), "maps"));
            assertTrue(mapped.contains("shaded_netty_transport_native_epoll"), "gRPC's epoll");
            assertTrue(mapped.contains("thirdparty_netty_transport_native_epoll"), "Ratis' epoll");
            assertFalse(node.log().contains(WARNING));
          });
    } finally {
      Shell.run("umount", temporary.toString());
    }
  }

  @Test
  void warnsInTheLogAndTheStatusWithoutEpoll() throws Exception {
    Cluster.named("no-epoll")
        .nodes(1)
        .jvm(List.of("-Dio.grpc.netty.shaded.io.netty.transport.noNative=true"))
        .run(cluster -> {
          assertTrue(cluster.node(1).log().contains(WARNING));
          var warnings = cluster.client().admin().status().health().warnings();
          assertTrue(warnings.toString().contains(WARNING), warnings::toString);
        });
  }
}
