package io.quorate.cli;

import io.quorate.cli.output.Output;
import io.quorate.client.QuorateClient;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Something the tool does. Answers an {@link ExitCode}, or throws {@link CommandFailure} or {@link
 * ParameterException}.
 */
public abstract class Subcommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;
  private @Nullable QuorateCommand root;

  /** For a verb that is called without picocli. */
  final void under(QuorateCommand tool) {
    root = tool;
  }

  protected final QuorateCommand root() {
    return root == null ? (QuorateCommand) spec().root().userObject() : root;
  }

  /** As picocli knows this verb. */
  protected final CommandSpec spec() {
    if (spec == null) throw new FastPath.Unfit();
    return spec;
  }

  protected final Terminal terminal() {
    return root().terminal();
  }

  protected final Output output() {
    return root().output();
  }

  /** To the cluster that the options name. The caller closes it. */
  protected final QuorateClient connect() {
    try {
      return QuorateClient.builder()
          .endpoints(root().endpoints())
          .timeout(root().timeout())
          .clientName("quorate-cli")
          .build();
    } catch (IllegalArgumentException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }

  /** Wrong usage that only the verb itself can see. */
  protected final ParameterException usage(String message) {
    return new ParameterException(spec().commandLine(), message);
  }
}
