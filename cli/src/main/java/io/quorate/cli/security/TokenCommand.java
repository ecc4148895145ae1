package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.NumberArguments;
import io.quorate.client.Auth;
import io.quorate.client.IssuedToken;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.http.v1.AuthRoutes;
import io.quorate.server.http.v1.AuthRoutes.AccessPolicy;
import io.quorate.tls.BearerToken;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "token",
    description = "Manages bearer tokens.",
    subcommands = {
      TokenCommand.TokenCreateCommand.class,
      TokenCommand.TokenListCommand.class,
      TokenCommand.TokenRevokeCommand.class
    })
final class TokenCommand extends CommandGroup {

  @Command(
      name = "create",
      description = {
        "Creates a token for a user, and prints it or writes it to a file.",
        "The cluster stores only a hash, so the token cannot be shown again."
      },
      footer = {
        "",
        "Examples:",
        "  quorate auth token create orders --ttl 30d --file orders.token",
        "  quorate kv get app/config --token-file orders.token"
      })
  static final class TokenCreateCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "USER", description = "Name of the user.")
    private String user = "";

    @Option(
        names = "--ttl",
        paramLabel = "DURATION",
        description = "Lifetime of the token, such as 12h or 30d, or never (default: 90d).")
    private String ttl = "90d";

    @Option(
        names = "--description",
        paramLabel = "TEXT",
        description = "Purpose of the token, at most 200 characters.")
    private String description = "";

    @Option(
        names = "--file",
        paramLabel = "FILE",
        description =
            "Writes the token to this new file, which only its owner can read, instead of printing"
                + " it.")
    private @Nullable Path file;

    /** The JSON of a token whose secret was written to a file. */
    record TokenFile(String id, @Nullable Long expiresMs, String file) {}

    @Override
    protected int run(QuorateClient client) throws IOException {
      var auth = client.admin().auth();
      if (file == null) {
        var token = create(auth);
        output().note(describe(token) + " It will not be shown again.");
        if (output().json()) {
          output()
              .response(new AuthRoutes.IssuedToken(token.id(), token.secret(), expiresMs(token)));
        } else {
          output().line(token.secret());
        }
        try {
          terminal().checkOut();
        } catch (IOException e) {
          throw revoke(auth, token, ExceptionMessages.of(e));
        }
        return ExitCode.OK;
      }
      // Create the file first, so that an unusable path does not leave an unused token behind.
      createPrivateFile(file);
      IssuedToken token;
      try {
        token = create(auth);
      } catch (RuntimeException e) {
        Files.delete(file);
        throw e;
      }
      try {
        Files.writeString(file, token.secret() + "\n");
      } catch (IOException e) {
        var failure = revoke(auth, token, "cannot write " + file + ": " + ExceptionMessages.of(e));
        Files.deleteIfExists(file);
        throw failure;
      }
      if (output().json())
        output().response(new TokenFile(token.id(), expiresMs(token), file.toString()));
      else output().line(describe(token) + " It is in " + file + ".");
      return ExitCode.OK;
    }

    /** Revokes a token whose secret could not be delivered, and returns the failure to report. */
    private static CommandFailure revoke(Auth auth, IssuedToken token, String problem) {
      try {
        auth.revokeToken(token.id());
        return CommandFailure.failed(problem + "; token " + token.id() + " was revoked");
      } catch (QuorateException e) {
        return CommandFailure.failed(
            "%s; revoking the token failed too (%s), so run `quorate auth token revoke %s`"
                .formatted(problem, e.getMessage(), token.id()));
      }
    }

    private IssuedToken create(Auth auth) {
      if (ttl.equals("never")) return auth.createToken(user, description);
      var lifetime =
          NumberArguments.parseDuration(ttl)
              .filter(Duration::isPositive)
              .orElseThrow(() ->
                  usage(
                      "--ttl must be a duration such as 12h or 30d, or never; found '"
                          + ttl
                          + "'"));
      return auth.createToken(user, lifetime, description);
    }

    private static void createPrivateFile(Path file) throws IOException {
      try {
        Files.createFile(
            file,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      } catch (FileAlreadyExistsException e) {
        throw CommandFailure.refused(file + " already exists, so no token was created");
      }
    }

    private String describe(IssuedToken token) {
      return "Created token %s for user %s; %s."
          .formatted(
              token.id(),
              user,
              token
                  .expires()
                  .map(time -> "it expires at " + format(time))
                  .orElse("it never expires"));
    }

    private static @Nullable Long expiresMs(IssuedToken token) {
      return token.expires().map(Instant::toEpochMilli).orElse(null);
    }
  }

  @Command(
      name = "list",
      description = "Lists the tokens that have not been revoked, without their secrets.",
      footer = {"", "Example:", "  quorate auth token list --user orders"})
  static final class TokenListCommand extends ClientCommand {
    @Option(names = "--user", paramLabel = "USER", description = "Lists only this user's tokens.")
    private @Nullable String user;

    @Override
    protected int run(QuorateClient client) {
      var tokens =
          client.admin().auth().policy().tokens().stream()
              .filter(token -> isSelected(token.user()))
              .toList();
      if (output().json()) {
        var all = AccessPolicy.of(lastReply(AuthPolicy.class)).tokens();
        output()
            .response(
                Map.of("tokens", all.stream().filter(token -> isSelected(token.user())).toList()));
      } else {
        var table = new Table("ID", "USER", "CREATED", "EXPIRES", "DESCRIPTION");
        for (var token : tokens) {
          table.row(
              token.id(),
              token.user(),
              format(token.created()),
              token
                  .expires()
                  .map(time -> format(time) + (time.isBefore(Instant.now()) ? " (expired)" : ""))
                  .orElse("never"),
              token.description());
        }
        output().text(table.toString());
      }
      return ExitCode.OK;
    }

    private boolean isSelected(String owner) {
      return user == null || owner.equals(user);
    }
  }

  @Command(
      name = "revoke",
      description = "Revokes a token. Nodes close the streams that were opened with it.",
      footer = {"", "Example:", "  quorate auth token revoke 5f3a9c0e71b2d846"})
  static final class TokenRevokeCommand extends AuthChangeCommand {
    @Parameters(
        index = "0",
        paramLabel = "ID",
        description = "ID of the token, as shown by `quorate auth token list`.")
    private String id = "";

    @Override
    String change(Auth auth) {
      // Accept a whole token, such as a leaked one, without ever printing its secret.
      var publicId = BearerToken.parse(id).map(BearerToken::id).orElse(id);
      auth.revokeToken(publicId);
      return "Revoked token " + publicId + ".";
    }
  }

  private static String format(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
