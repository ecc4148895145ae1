#!/usr/bin/env bash
# Runs Nexus's replication guide against Quorate, changing only hosts, ports and the variable prefix. Requires a Quorate build (./quorate version).
. "$(dirname "$0")/lib.sh"

# Start Master
QUORATE_REPLICATION_ROLE=master \
QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:15475 \
./quorate-server >master.log &

# Start Replica (on the same machine, so it needs its own port)
export QUORATE_REPLICATION_MODE="async"
QUORATE_REPLICATION_ROLE=replica \
QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:15485 \
QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:15475 \
./quorate-server >replica.log &

# Replication Status
eventually 'curl -sf http://127.0.0.1:15477/replication/status | grep "\"role\":\"master\".*\"connected_replicas\":1"'
eventually 'curl -sf http://127.0.0.1:15477/replication/status | grep "\"replication_lag_ms\""'

# Sync Mode (takes effect when the master restarts)
kill %1 && wait %1 || true
export QUORATE_REPLICATION_MODE="sync"
export QUORATE_REPLICATION_SYNC_QUORUM=1
export QUORATE_REPLICATION_HEARTBEAT_MS=5000
QUORATE_REPLICATION_ROLE=master \
QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:15475 \
./quorate-server >>master.log &
export QUORATE_ENDPOINTS=127.0.0.1:15475
eventually './quorate status | grep "primary-replica sync"'
eventually './quorate kv put user:1 John | grep "replicated to .*15475.*15485"'

# Manual Failover (requested from the replica)
curl -s -X POST http://127.0.0.1:15487/replication/promote | grep '"done":true'
./quorate kv put user:1 Jane

# Automatic Failover can be enabled at the first start or on a running cluster
export QUORATE_REPLICATION_AUTO_FAILOVER="true"
./quorate replication auto-failover on
./quorate kv put user:1 Joan
