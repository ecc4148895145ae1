/** Tests of upgrades, and of data that another version wrote. */
@NullMarked
package io.quorate.e2e.upgrade;

import org.jspecify.annotations.NullMarked;
