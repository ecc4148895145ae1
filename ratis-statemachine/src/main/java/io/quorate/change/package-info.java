/**
 * The change log, which records every state change in order for watches, reads at past revisions,
 * search indexes and rollbacks. Its size is bounded. Trimming happens while entries are applied, so
 * the change log is identical on all nodes.
 */
@NullMarked
package io.quorate.change;

import org.jspecify.annotations.NullMarked;
