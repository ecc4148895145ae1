/** Injects faults into the JVM of a node that runs in its own process. */
@NullMarked
package io.quorate.chaos.agent;

import org.jspecify.annotations.NullMarked;
