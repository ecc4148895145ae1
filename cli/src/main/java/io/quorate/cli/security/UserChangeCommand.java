package io.quorate.cli.security;

import picocli.CommandLine.Parameters;

/** The base class of the commands that change one user, which is their first argument. */
abstract class UserChangeCommand extends AuthChangeCommand {
  @Parameters(index = "0", paramLabel = "USER", description = "Name of the user.")
  String user = "";
}
