/**
 * Reads and writes JSON as plain maps and lists. The history reader, the harness and the command
 * line share this package; it is here because the checker is the lowest of those modules.
 */
@NullMarked
package io.quorate.json;

import org.jspecify.annotations.NullMarked;
