package io.quorate.cli;

import io.grpc.Status;
import io.quorate.harness.text.CliCommandName;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.server.api.RequestException;
import io.quorate.server.security.CommandText;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Completes the command that a node prints when it accepts only its own certificate. The node knows
 * its address and files, but only the CLI knows all arguments of the refused command.
 */
final class RefusedCommand {

  private static final Set<String> REPLACED_OPTIONS =
      Set.of("--endpoints", "--cacert", "--tls-cert", "--tls-key", "--token-file");

  private RefusedCommand() {}

  /**
   * Returns a message with the user's arguments in place of those that the node has guessed.
   *
   * @param source the exception from which the message comes
   */
  static String complete(
      String message, @Nullable Throwable source, Map<String, String> environment, String... args) {
    var error = errorOf(source);
    if (error == null || error.getCommand().isEmpty()) return message;
    var text = new StringBuilder();
    // A token would take precedence over the certificate.
    if (environment.containsKey(SecurityOptions.TOKEN_FILE)) {
      text.append("env -u " + SecurityOptions.TOKEN_FILE + " ");
    }
    text.append(CliCommandName.NAME);
    for (int i = 0; i < args.length; i++) {
      boolean isValue = i > 0 && REPLACED_OPTIONS.contains(args[i - 1]);
      if (!isValue && !REPLACED_OPTIONS.contains(args[i].split("=", 2)[0])) {
        text.append(' ').append(CommandText.quote(args[i]));
      }
    }
    return message.replace(error.getCommand(), text + " " + error.getConnectionOptions());
  }

  private static @Nullable Error errorOf(@Nullable Throwable source) {
    if (source instanceof RequestException rejection) return rejection.error();
    return source == null ? null : StatusDetails.error(Status.trailersFromThrowable(source));
  }
}
