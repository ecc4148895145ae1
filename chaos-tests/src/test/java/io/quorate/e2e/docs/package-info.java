/** Tests of the commands, examples and links in the documentation. */
@NullMarked
package io.quorate.e2e.docs;

import org.jspecify.annotations.NullMarked;
