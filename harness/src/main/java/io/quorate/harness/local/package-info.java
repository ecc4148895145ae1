/**
 * Manages a local cluster of background processes for the {@code up}, {@code down}, {@code kill},
 * {@code pause}, {@code resume}, {@code start} and {@code restart} commands.
 *
 * <p>All state is kept in one directory: {@code cluster.json}, which holds the topology and PIDs in
 * a stable format, and a subdirectory per node with its configuration, data and log. There is no
 * supervising daemon; each command reads the file, inspects the processes and acts. Because PIDs
 * are reused, a PID is trusted only if the process has the recorded start time or its command line
 * names the node's configuration file.
 *
 * <p>The chaos tests place their nodes differently, but also start them with {@code NodeDirectory},
 * {@code NodeConfigFile}, {@code NodeJvmOptions} and {@code NodeProcess}.
 */
@NullMarked
package io.quorate.harness.local;

import org.jspecify.annotations.NullMarked;
