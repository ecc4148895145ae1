/** Assembles the release archive and the contents of the Debian package and the image. */
@NullMarked
package io.quorate.release;

import org.jspecify.annotations.NullMarked;
