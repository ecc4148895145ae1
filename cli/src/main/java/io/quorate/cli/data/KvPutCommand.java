package io.quorate.cli.data;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.EmptyArgumentCheck;
import io.quorate.cli.ExitCode;
import io.quorate.client.Bytes;
import io.quorate.client.PutOptions;
import io.quorate.client.PutResult;
import io.quorate.client.QuorateClient;
import io.quorate.command.Limits;
import io.quorate.server.api.InRange;
import io.quorate.server.http.v1.KeyRoutes.KeyPutResult;
import io.quorate.server.http.v1.KeyRoutes.PutKeyResponse;
import io.quorate.server.http.v1.WriteReceipt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "put",
    description = "Sets a key's value.",
    footer = {
      "",
      "Examples:",
      "  quorate kv put user:1 Ada --if-absent",
      "  quorate kv put user:1 Grace --if-revision 41",
      "  quorate kv put session:7 active --ttl 30m",
      "  quorate kv put photo:1 --value-file ada.jpg --concern all"
    })
final class KvPutCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "KEY", description = "Key to write.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "Value to store, or - to read it from stdin.")
  @EmptyArgumentCheck.Allowed
  private @Nullable String value;

  @Option(
      names = "--value-file",
      paramLabel = "FILE",
      description = "Reads the value from a file, byte for byte.")
  private @Nullable Path file;

  @ArgGroup private @Nullable Condition condition;

  @Option(
      names = "--lease-id",
      paramLabel = "ID",
      description =
          "Attaches the key to a lease, so that it is deleted when the lease expires or is revoked."
              + " A put without this option detaches the key from its lease.")
  @InRange
  private long lease;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description =
          "Deletes the key after this time, such as 500ms or 30m. A put without this option removes"
              + " the key's time to live.")
  @InRange(max = Limits.KEY_TTL_MAX_MS)
  private @Nullable Duration ttl;

  @Option(names = "--return-previous", description = "Prints the previous value.")
  private boolean previous;

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  KvPutCommand() {}

  KvPutCommand(String key, String value) {
    this.key = key;
    this.value = value;
  }

  static final class Condition {
    @Option(
        names = "--if-revision",
        paramLabel = "N",
        description = "Writes only if the key has this revision.")
    private @Nullable Long revision;

    @Option(
        names = "--if-version",
        paramLabel = "N",
        description =
            "Writes only if the key has this version; 0 means that the key must not exist.")
    private @Nullable Long version;

    @Option(names = "--if-absent", description = "Writes only if the key does not exist.")
    private boolean absent;

    PutOptions applyTo(PutOptions options) {
      if (revision != null) return options.ifRevision(revision);
      return absent || version == null ? options.ifAbsent() : options.ifVersion(version);
    }
  }

  @Override
  protected int run(QuorateClient client) throws IOException {
    var result = write.applyTo(client.kv()).put(encoding.key(key), value(), options());
    if (output().json()) {
      output().response(toResponse(result));
    } else if (result.tentative()) {
      output()
          .line(
              "version not known yet, "
                  + WriteOptions.text(result.write())
                  + "; not yet replicated to a majority, so a failover can lose it");
    } else {
      output()
          .line(
              "version "
                  + result.version()
                  + ", revision "
                  + result.revision()
                  + ", "
                  + WriteOptions.text(result.write()));
      result
          .previous()
          .ifPresent(
              kv -> output().line("replaced version " + kv.version() + ": " + encoding.line(kv)));
    }
    return ExitCode.OK;
  }

  /** The JSON of a tentative put, which has no version yet. The HTTP API never returns one. */
  record TentativePut(boolean tentative, @JsonUnwrapped WriteReceipt receipt) {}

  private static Record toResponse(PutResult put) {
    var receipt = ApiRecords.receipt(put.write());
    if (put.tentative()) return new TentativePut(true, receipt);
    var previous = ApiRecords.previous(put.previous());
    return new PutKeyResponse(
        new KeyPutResult(put.version(), Long.toString(put.createRevision()), previous), receipt);
  }

  private Bytes value() throws IOException {
    if ((value == null) == (file == null))
      throw usage("specify exactly one of: VALUE, - for stdin, --value-file");
    if (file != null && Files.isDirectory(file)) throw usage(file + " is a directory");
    if (file != null) return Bytes.of(Files.readAllBytes(file));
    if ("-".equals(value)) return Bytes.of(terminal().in().readAllBytes());
    return encoding.value(value == null ? "" : value);
  }

  private PutOptions options() {
    var options = PutOptions.defaults();
    if (condition != null) options = condition.applyTo(options);
    if (lease != 0) options = options.withLeaseId(lease);
    if (ttl != null) options = options.withTtl(ttl);
    return previous ? options.withReturnPrevious() : options;
  }
}
