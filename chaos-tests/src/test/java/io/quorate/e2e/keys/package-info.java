/** Tests of revisions, watches and locks. */
@NullMarked
package io.quorate.e2e.keys;

import org.jspecify.annotations.NullMarked;
