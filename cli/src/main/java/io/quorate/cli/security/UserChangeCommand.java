package io.quorate.cli.security;

import io.quorate.json.Json;
import picocli.CommandLine.Parameters;

/** The base class of the commands that change one user, which is their first argument. */
abstract class UserChangeCommand extends AuthChangeCommand {
  @Parameters(index = "0", paramLabel = "USER", description = "Name of the user.")
  String user = "";

  /** Returns the fields with which each JSON result begins. */
  final Json.Fields subject() {
    return Json.fields().add("user", user);
  }
}
