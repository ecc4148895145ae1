package io.quorate.chaos.planted;

import io.quorate.server.Main;
import java.util.Arrays;

/**
 * Runs a server with an injected {@link Bug}. The first argument names the bug, and the remaining
 * arguments are passed to the server. The process has only this directory of test classes on its
 * class path, in addition to the server.
 */
public final class InjectedBugServer {
  private InjectedBugServer() {}

  public static void main(String[] arguments) {
    var bug = Bug.valueOf(arguments[0]);
    System.exit(Main.run(Arrays.copyOfRange(arguments, 1, arguments.length), bug::inject));
  }
}
