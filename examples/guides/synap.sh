#!/usr/bin/env bash
# Runs Synap's replication guide against Quorate, changing only hosts and ports. Requires a Quorate build (./quorate version).
. "$(dirname "$0")/lib.sh"

# Master Configuration
cat >master.yaml <<'YAML'
server:
  host: "127.0.0.1"
  port: 15500

replication:
  enabled: true
  role: "master"
  replica_listen_address: "127.0.0.1:15501"
  heartbeat_interval_ms: 1000
  max_lag_ms: 10000

persistence:
  enabled: true
  wal:
    enabled: true
  snapshot:
    enabled: true
YAML

# Replica Configuration (all on one machine, so each replica has its own ports)
for replica in 1 2 3; do
  cat >replica$replica.yaml <<YAML
server:
  host: "127.0.0.1"
  port: 155${replica}0

replication:
  enabled: true
  role: "replica"
  master_address: "127.0.0.1:15501"
  auto_reconnect: true
  reconnect_delay_ms: 5000

persistence:
  enabled: true
  wal:
    enabled: true
  snapshot:
    enabled: true
YAML
done
./quorate-server --config master.yaml >master.log &
QUORATE_LISTEN_BASE_PORT=15511 ./quorate-server --config replica1.yaml >replica1.log &
QUORATE_LISTEN_BASE_PORT=15521 ./quorate-server --config replica2.yaml >replica2.log &
QUORATE_LISTEN_BASE_PORT=15531 ./quorate-server --config replica3.yaml >replica3.log &
eventually 'curl -sf http://127.0.0.1:15500/replication/status | grep "\"connected_replicas\":3"'

# Write to Master
eventually 'curl -sf -X POST http://127.0.0.1:15500/kv/set \
  -H "Content-Type: application/json" \
  -d "{\"key\":\"user:1\",\"value\":\"John Doe\"}"'

# Read from Replicas
eventually 'curl -sf http://127.0.0.1:15510/kv/get/user:1 | grep "John Doe"'
eventually 'curl -sf http://127.0.0.1:15520/kv/get/user:1 | grep "John Doe"'
eventually 'curl -sf http://127.0.0.1:15530/kv/get/user:1 | grep "John Doe"'

# Monitoring
curl -sf http://127.0.0.1:15500/metrics | grep replication >/dev/null
curl -sf http://127.0.0.1:15510/metrics | grep replication_lag_operations
eventually 'curl -sf http://127.0.0.1:15510/metrics | grep replication_lag_ms | grep -v ^#'

# Manual Failover: stop the master and promote a replica. No configuration change or restart is needed.
kill %1 && wait %1 || true
curl -sf -X POST http://127.0.0.1:15510/replication/promote | grep '"done":true'
eventually 'curl -sf -X POST http://127.0.0.1:15510/kv/set \
  -H "Content-Type: application/json" \
  -d "{\"key\":\"user:1\",\"value\":\"Jane Doe\"}"'
