/** Tests of replication modes, promotions and rollbacks. */
@NullMarked
package io.quorate.e2e.replication;

import org.jspecify.annotations.NullMarked;
