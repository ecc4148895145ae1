package io.quorate.chaos;

import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.planted.Bug;
import io.quorate.chaos.planted.PlantedServer;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** How a server with a {@link Bug} is started. */
final class InjectedBugs {
  private InjectedBugs() {}

  static ServerProgram server(Bug bug) throws URISyntaxException {
    var classes = PlantedServer.class.getProtectionDomain().getCodeSource().getLocation();
    return new ServerProgram(
        Optional.empty(),
        Optional.of(Path.of(classes.toURI())),
        PlantedServer.class.getName(),
        List.of(bug.name()));
  }
}
