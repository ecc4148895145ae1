/** Tests of embedded nodes. */
@NullMarked
package io.quorate.e2e.embedded;

import org.jspecify.annotations.NullMarked;
