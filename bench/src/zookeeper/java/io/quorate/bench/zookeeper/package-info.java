/**
 * Benchmark adapter for ZooKeeper, run from its release jars. Each key is a znode under a common
 * parent.
 */
@NullMarked
package io.quorate.bench.zookeeper;

import org.jspecify.annotations.NullMarked;
