/** Access to the operating system: external commands, ports, sockets, directories and log files. */
@NullMarked
package io.quorate.harness.os;

import org.jspecify.annotations.NullMarked;
