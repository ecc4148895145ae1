package io.quorate.cli.bench;

/**
 * The mix of operations in a benchmark, with their read and write options.
 *
 * @param name the name of the subcommand, such as {@code put}
 * @param readShare the fraction of operations that are gets
 */
record Workload(String name, double readShare, BenchWriteOptions writes, BenchReadOptions reads) {}
