/** Tests of a single node's threads and of its handling of fatal errors. */
@NullMarked
package io.quorate.e2e.node;

import org.jspecify.annotations.NullMarked;
