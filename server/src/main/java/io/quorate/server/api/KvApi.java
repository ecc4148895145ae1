package io.quorate.server.api;

/** What the calls of clients on keys come to on this node. */
public record KvApi(WriteApi writes, ReadApi reads) {}
