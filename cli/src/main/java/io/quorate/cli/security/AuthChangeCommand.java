package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.ChangePolicyReply;

/** The base class of the commands that make one change to users, roles or tokens. */
abstract class AuthChangeCommand extends ClientCommand {
  /** Makes the change and returns its description. */
  abstract String change(Auth auth);

  @Override
  protected final int run(QuorateClient client) {
    var result = change(client.admin().auth());
    if (output().json()) output().response(lastReply(ChangePolicyReply.class));
    else output().line(result);
    return ExitCode.OK;
  }
}
