package io.quorate.cli;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.AnnotatedElement;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/**
 * Rejects empty arguments and {@linkplain NumberArguments numbers that are out of range} before a
 * command runs. An empty argument usually comes from an unset shell variable. Without this check,
 * an empty prefix would select all keys, and an empty directory or endpoint would silently select
 * the default.
 */
public final class EmptyArgumentCheck implements IExecutionStrategy {
  /** Marks an option or parameter for which the empty string is a valid value. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.FIELD)
  public @interface Allowed {}

  private final IExecutionStrategy next = new RunLast();

  @Override
  public int execute(ParseResult parsed) {
    for (ParseResult command = parsed; command != null; command = command.subcommand())
      check(command);
    return next.execute(parsed);
  }

  private static void check(ParseResult parsed) {
    for (var arg : parsed.matchedArgs()) {
      var line = parsed.commandSpec().commandLine();
      if (arg.originalStringValues().contains("") && !isAllowed(arg)) {
        var message = name(arg) + " must not be empty; check for an unset shell variable";
        throw new ParameterException(line, message, arg, "");
      }
      for (var text : arg.stringValues()) {
        var problem = NumberArguments.problem(arg, name(arg), text);
        if (problem.isPresent()) throw new ParameterException(line, problem.get(), arg, text);
      }
    }
  }

  private static boolean isAllowed(ArgSpec arg) {
    return arg.userObject() instanceof AnnotatedElement field
        && field.isAnnotationPresent(Allowed.class);
  }

  private static String name(ArgSpec arg) {
    return arg instanceof OptionSpec option ? option.longestName() : arg.paramLabel();
  }
}
