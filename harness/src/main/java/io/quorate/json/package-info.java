/**
 * Reads and writes JSON as plain maps and lists. The history reader, the harness and the CLI share
 * this package. It is in the checker module because the other two depend on that module.
 */
@NullMarked
package io.quorate.json;

import org.jspecify.annotations.NullMarked;
