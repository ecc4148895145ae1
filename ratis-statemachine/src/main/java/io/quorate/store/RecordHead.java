package io.quorate.store;

import io.quorate.command.Bytes;

/**
 * The start of a stored record.
 *
 * @param bytes the leading bytes of the record
 * @param recordSize the size of the entire record, in bytes
 */
public record RecordHead(Bytes bytes, int recordSize) {}
