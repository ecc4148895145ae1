package io.quorate.server.config;

/** How many of a resource one client may hold, and all clients together. */
public record ClientLimits(int perClient, int total) {}
