package io.quorate.command;

/**
 * A key with its value and metadata.
 *
 * @param version the version, which is 1 when the key is created and increases by one with every
 *     put
 * @param createIndex the index of the log entry that created the key
 * @param modifyIndex the index of the log entry that wrote this version; several operations may
 *     share an index
 * @param leaseId the ID of the attached lease, or 0 if there is none
 */
public record KeyValue(
    Bytes key, Bytes value, long version, long createIndex, long modifyIndex, long leaseId) {}
