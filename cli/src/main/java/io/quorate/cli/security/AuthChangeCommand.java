package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.io.IOException;

/** The base class of the commands that make one change to users, roles or tokens. */
abstract class AuthChangeCommand extends ClientCommand {
  /** The description of a completed change, as text and as JSON. */
  record Result(String text, Json.Fields json) {}

  abstract Result change(Auth auth) throws IOException;

  @Override
  protected final int run(QuorateClient client) throws IOException {
    var result = change(client.admin().auth());
    if (output().json()) output().document(result.json());
    else output().line(result.text());
    return ExitCode.OK;
  }
}
