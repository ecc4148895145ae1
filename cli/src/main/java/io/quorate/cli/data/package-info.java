/**
 * Commands that read and write data: keys, leases, transactions and documents.
 *
 * <p>Keys and values on the command line are UTF-8 unless an option selects another encoding;
 * {@link io.quorate.cli.data.ByteEncodingOptions} handles all encoding and decoding. {@code
 * import}, {@code export} and {@code verify} share {@link io.quorate.cli.data.KeyValueSource}, a
 * rereadable source of key-value pairs, and two line formats that round-trip arbitrary bytes.
 */
@NullMarked
package io.quorate.cli.data;

import org.jspecify.annotations.NullMarked;
