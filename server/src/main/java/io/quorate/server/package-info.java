/**
 * The entry point of the standalone server. {@link io.quorate.server.Main} loads the configuration
 * and runs one node until the process is stopped.
 */
@NullMarked
package io.quorate.server;

import org.jspecify.annotations.NullMarked;
