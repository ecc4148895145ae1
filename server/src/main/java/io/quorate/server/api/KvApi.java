package io.quorate.server.api;

/** The entry points for client reads and writes on this node. */
public record KvApi(WriteApi writes, ReadApi reads) {}
