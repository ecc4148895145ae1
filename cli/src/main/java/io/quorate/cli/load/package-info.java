/** The command that shows which clients cause a cluster's load. */
@NullMarked
package io.quorate.cli.load;

import org.jspecify.annotations.NullMarked;
