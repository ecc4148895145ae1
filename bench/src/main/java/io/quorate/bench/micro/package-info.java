/**
 * JMH microbenchmarks of individual components, run with {@code bench/micro}.
 *
 * <p>The class comment of each benchmark states what it includes and excludes. Like {@code
 * bench/peers}, all of them put 256-byte values to 100,000 keys of 16 bytes ({@link
 * io.quorate.bench.micro.PutGenerator}). Results are per put, not per log entry. The suffixes
 * {@code 1}, {@code 75} and {@code 256} give the number of puts per entry.
 *
 * <p>Components use the server's default settings, and their collaborators are hand-written fakes.
 * Each benchmark is driven by a single thread.
 */
@NullMarked
package io.quorate.bench.micro;

import org.jspecify.annotations.NullMarked;
