package io.quorate.cli;

import io.quorate.harness.text.CliCommandName;
import io.quorate.server.security.CommandText;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Completes the command that a node prints when it accepts only its own certificate. The node knows
 * its address and files, but only the CLI knows all arguments of the refused command.
 */
final class RefusedCommand {
  private static final Pattern ADVICE =
      Pattern.compile("`quorate [^`]*?( --endpoints [^`]* --tls-key [^`]*`)");

  private static final Set<String> REPLACED_OPTIONS =
      Set.of("--endpoints", "--cacert", "--tls-cert", "--tls-key", "--token-file");

  private RefusedCommand() {}

  /** Returns a message with the user's arguments in place of those that the node has guessed. */
  static String complete(String message, Map<String, String> environment, String... args) {
    var advice = ADVICE.matcher(message);
    if (!advice.find()) return message;
    var text = new StringBuilder(message.substring(0, advice.start())).append('`');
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
    return text + message.substring(advice.start(1));
  }
}
