package io.quorate.bench.compare;

/**
 * Prints the commit named in the arguments, so that the shell script does not have to parse them.
 * Exits with status 2 if the arguments are invalid, before anything is built.
 */
public final class PrintCommit {
  private PrintCommit() {}

  public static void main(String[] arguments) {
    System.out.println(CompareOptions.orExit(arguments).commit());
  }
}
