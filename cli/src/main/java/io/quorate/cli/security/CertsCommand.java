package io.quorate.cli.security;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate certs} subcommands. */
@Command(
    name = "certs",
    description = "Creates, renews and inspects TLS certificates.",
    subcommands = {CertsCreateCommand.class, CertsRotateCaCommand.class, CertsShowCommand.class})
public final class CertsCommand extends CommandGroup {}
