package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Connections that a firewall or NAT has forgotten: their packets vanish without a reset, and new
 * connections work. For nodes on the loopback of a network namespace of the tests' own.
 */
public final class SilentConnections implements AutoCloseable {

  /** Ports of this end and the other, and the process that has this end. */
  private static final Pattern SOCKET =
      Pattern.compile(":(\\d+)\\s+\\S+:(\\d+)\\s+users:.*?pid=(\\d+)");

  private record Ends(int from, int to) {}

  private SilentConnections() {}

  public static SilentConnections create() {
    Shell.script(
        "nft 'table inet silent {"
            + " set lost { type inet_service . inet_service; };"
            + " chain in { type filter hook input priority -10;"
            + " tcp sport . tcp dport @lost drop; }; }'");
    return new SilentConnections();
  }

  /**
   * What {@code from} sends to {@code to} on any connection that they have now does not arrive;
   * returns how many connections that are.
   */
  public int swallow(ClusterNode from, ClusterNode to) {
    Map<Ends, Long> owners = new HashMap<>();
    SOCKET
        .matcher(Shell.script("ss -Htnp state established"))
        .results()
        .forEach(
            socket ->
                owners.put(
                    new Ends(Integer.parseInt(socket.group(1)), Integer.parseInt(socket.group(2))),
                    Long.parseLong(socket.group(3))));
    List<String> lost = new ArrayList<>();
    owners.forEach(
        (ends, owner) -> {
          Long other = owners.get(new Ends(ends.to(), ends.from()));
          if (owner == from.pid() && other != null && other == to.pid()) {
            lost.add(ends.from() + " . " + ends.to());
          }
        });
    if (!lost.isEmpty()) {
      Shell.script("nft add element inet silent lost '{ " + String.join(", ", lost) + " }'");
    }
    return lost.size();
  }

  @Override
  public void close() {
    Shell.script("nft delete table inet silent");
  }
}
