/**
 * Output formatting for the CLI. Results go to stdout as aligned tables or JSON, and messages go to
 * stderr.
 *
 * <p>{@link io.quorate.json.Json} writes JSON from plain maps and lists, so the field names of each
 * command appear in the code that populates them. This package does not depend on the client
 * library.
 */
@NullMarked
package io.quorate.cli.output;

import org.jspecify.annotations.NullMarked;
