package io.quorate.bench.peers;

/**
 * Prints the stores selected by the arguments, one per line, so that the shell script does not have
 * to parse them. Exits with status 2 if the arguments are invalid, before anything is downloaded or
 * built.
 */
public final class PrintPeers {
  private PrintPeers() {}

  public static void main(String[] arguments) {
    PeerBenchOptions.orExit(arguments).peers().forEach(System.out::println);
  }
}
