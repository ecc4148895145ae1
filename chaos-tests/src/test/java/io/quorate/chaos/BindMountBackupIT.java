package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.harness.os.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a backup repository that is on the same file system as the temporary directory, but on
 * another mount. That is the case under systemd with {@code PrivateTmp}, and files cannot be
 * renamed from one to the other.
 */
@Tag(Tier.STORAGE)
class BindMountBackupIT {
  @Test
  void backsUpToABindMount(@TempDir Path temporary) throws Exception {
    Privileged.require("creating a bind mount", FaultInjectionPrivileges.missingForMounts());
    var repository = Files.createDirectory(temporary.resolve("backups")).toString();
    Shell.run("mount", "--bind", repository, repository);
    try {
      Cluster.named("bind-mount-backup")
          .nodes(1)
          .run(cluster -> {
            var address = cluster.node(1).address();
            InProcessCli.run("backup", "create", repository, "--endpoints", address).expect(0);
            InProcessCli.run("backup", "verify", repository).expect(0);
          });
    } finally {
      Shell.run("umount", repository);
    }
  }
}
