package io.quorate.cli;

import io.quorate.cli.output.Output;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.tls.TlsConfigException;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Base class for executable commands. A command returns an {@link ExitCode}, or throws {@link
 * CommandFailure} or {@link ParameterException}.
 */
public abstract class Subcommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;
  private @Nullable QuorateCommand root;

  /**
   * Sets the root command, which holds the global options. This is needed only when {@link
   * FastCommandParser} creates this command instead of picocli.
   */
  final void setRoot(QuorateCommand rootCommand) {
    root = rootCommand;
  }

  protected final QuorateCommand root() {
    return root == null ? (QuorateCommand) spec().root().userObject() : root;
  }

  /**
   * Returns picocli's model of this command.
   *
   * @throws FastCommandParser.FallbackException if the command was created without picocli
   */
  protected final CommandSpec spec() {
    if (spec == null) throw new FastCommandParser.FallbackException();
    return spec;
  }

  protected final Terminal terminal() {
    return root().terminal();
  }

  protected final Output output() {
    return root().output();
  }

  /** Creates a client for the configured endpoints. The caller must close the client. */
  protected final QuorateClient connect() {
    return connect(QuorateCommand::clientBuilder);
  }

  /** Creates a client from a builder that the function derives from the global options. */
  protected final QuorateClient connect(Function<QuorateCommand, QuorateClientBuilder> builder) {
    try {
      return builder.apply(root()).clientName("quorate-cli").build();
    } catch (TlsConfigException e) {
      throw CommandFailure.of(ExitCode.USAGE, "USAGE", String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }

  /** Returns an exception for a usage error that picocli cannot detect during parsing. */
  protected final ParameterException usage(String message) {
    return new ParameterException(spec().commandLine(), message);
  }
}
