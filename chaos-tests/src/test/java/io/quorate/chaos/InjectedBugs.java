package io.quorate.chaos;

import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.planted.Bug;
import io.quorate.chaos.planted.InjectedBugServer;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Builds the launch configuration for a server with an injected {@link Bug}. */
final class InjectedBugs {
  private InjectedBugs() {}

  static ServerProgram server(Bug bug) throws URISyntaxException {
    var classes = InjectedBugServer.class.getProtectionDomain().getCodeSource().getLocation();
    return new ServerProgram(
        Optional.empty(),
        Optional.of(Path.of(classes.toURI())),
        InjectedBugServer.class.getName(),
        List.of(bug.name()));
  }
}
