/** Contains the programs that the script {@code bench/regions} runs besides the CLI. */
@NullMarked
package io.quorate.bench.regions;

import org.jspecify.annotations.NullMarked;
