package io.quorate.chaos.planted;

import io.quorate.server.Main;
import io.quorate.server.api.KvApi;
import java.util.Arrays;
import java.util.List;

/**
 * Runs a server with an injected {@link Bug}. The first argument names the bug, and the remaining
 * arguments are passed to the server. The process's class path contains only the server and this
 * module's test classes.
 */
public final class InjectedBugServer {
  private InjectedBugServer() {}

  public static void main(String[] arguments) {
    KvApi.Interceptor bug = Bug.valueOf(arguments[0])::inject;
    System.exit(Main.run(Arrays.copyOfRange(arguments, 1, arguments.length), List.of(bug)));
  }
}
