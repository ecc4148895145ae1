package io.quorate.cli.backup;

import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Where the backups are. */
final class RepositoryOptions {
  @Parameters(
      paramLabel = "PLACE",
      description = {
        "A directory, preferably on another machine, or s3://BUCKET/PREFIX. S3 credentials, region",
        "and endpoint are configured as for the AWS CLI."
      })
  private String name = "";

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description =
          "The key of encrypted backups: 64 hexadecimal digits, as openssl rand -hex 32 makes"
              + " them.")
  private @Nullable Path keyFile;

  BackupStore open(ProgressListener progress) throws IOException {
    return BackupStore.at(name, keyFile, progress);
  }

  /** As the nodes are to call it. */
  String absolute() {
    return name.startsWith("s3://") ? name : Path.of(name).toAbsolutePath().normalize().toString();
  }

  @Override
  public String toString() {
    return name;
  }
}
