package io.quorate.cli;

import io.quorate.cli.output.Output;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.internal.ClientImpl;
import io.quorate.tls.TlsConfigException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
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
  private final Map<Class<?>, Object> replies = new ConcurrentHashMap<>();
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
      var client = builder.apply(root()).clientName("quorate-cli").build();
      ((ClientImpl) client).setReplyListener(reply -> replies.put(reply.getClass(), reply));
      return client;
    } catch (TlsConfigException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the protocol message behind the latest result of its kind, from which the JSON output
   * is built as in the HTTP API.
   *
   * @see ClientImpl#setReplyListener
   */
  protected final <M> M lastReply(Class<M> type) {
    return type.cast(Objects.requireNonNull(replies.get(type)));
  }

  /** Returns an exception for a usage error that picocli cannot detect during parsing. */
  protected final ParameterException usage(String message) {
    return new ParameterException(spec().commandLine(), message);
  }
}
