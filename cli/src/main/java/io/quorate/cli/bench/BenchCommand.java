package io.quorate.cli.bench;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate bench} commands, which measure throughput and latency under load. */
@Command(
    name = "bench",
    description = "Generates load on the cluster and measures throughput and latency.",
    subcommands = {BenchPutCommand.class, BenchGetCommand.class, BenchMixedCommand.class})
public final class BenchCommand extends CommandGroup {}
