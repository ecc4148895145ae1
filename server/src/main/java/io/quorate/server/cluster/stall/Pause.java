package io.quorate.server.cluster.stall;

/**
 * This process stood still.
 *
 * @param collectedMs how long it collected garbage meanwhile
 */
record Pause(Interval spell, long collectedMs) {}
