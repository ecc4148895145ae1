package io.quorate.cli.security;

import picocli.CommandLine.Parameters;

/** The base class of the commands that change one role, which is their first argument. */
abstract class RoleChangeCommand extends AuthChangeCommand {
  @Parameters(index = "0", paramLabel = "ROLE", description = "Name of the role.")
  String role = "";
}
