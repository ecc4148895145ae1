/** Text formatting shared by the reports of this module and by the command line. */
@NullMarked
package io.quorate.harness.text;

import org.jspecify.annotations.NullMarked;
