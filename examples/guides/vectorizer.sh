#!/usr/bin/env bash
# Runs Vectorizer's replication guide and the platform guide's status call against Quorate, changing only hosts and the replica's ports.
# Requires a Quorate build (./quorate version).
. "$(dirname "$0")/lib.sh"

# Master Node Configuration (environment variables)
export REPLICATION_ROLE=master
export REPLICATION_BIND_ADDRESS=127.0.0.1:7001
export REPLICATION_HEARTBEAT_INTERVAL=5
export REPLICATION_LOG_SIZE=1000000
# Two of the guide's defaults are not Quorate's, so they are set here.
QUORATE_LISTEN_HTTP_PORT=15002 QUORATE_REPLICATION_MODE=async ./quorate-server >master.log &
unset REPLICATION_ROLE REPLICATION_BIND_ADDRESS REPLICATION_HEARTBEAT_INTERVAL REPLICATION_LOG_SIZE

# Replica Node Configuration (YAML)
cat >replica.yaml <<'YAML'
replication:
  enabled: true
  role: "replica"
  master_address: "127.0.0.1:7001"
  reconnect_interval_secs: 5
YAML
QUORATE_LISTEN_BASE_PORT=15610 ./quorate-server --config replica.yaml >replica.log &
# The primary lists a replica as soon as it is a member, which is before the replica serves reads.
eventually 'curl -sf http://localhost:15612/readyz'

# Get Replication Status
eventually 'curl -sf http://localhost:15002/replication/status | grep "\"connected_replicas\":1"'
status=$(curl -sf http://localhost:15002/replication/status)
for field in enabled role bind_address connected_replicas replication_log_size current_offset; do grep -q "\"$field\":" <<<"$status"; done

# Configure Replication
curl -sf -X POST http://localhost:15002/replication/configure \
  -H "Content-Type: application/json" \
  -d '{
    "role": "master",
    "bind_address": "127.0.0.1:7001",
    "heartbeat_interval": 5
  }' | grep 'Replication configured successfully. Server restart required.'

# Get Replication Statistics
stats=$(curl -sf http://localhost:15002/replication/stats)
for field in role bytes_sent bytes_received operations_pending connected_replicas current_offset replication_log_size; do grep -q "\"$field\":" <<<"$stats"; done

# List Connected Replicas
eventually 'curl -sf http://localhost:15002/replication/replicas | grep "\"status\":\"Connected\""'
replicas=$(curl -sf http://localhost:15002/replication/replicas)
for field in id host port status lag_ms last_heartbeat operations_synced address offset lag_operations count; do grep -q "\"$field\":" <<<"$replicas"; done

# From the platform guide: GET /admin/replication/status
admin=$(curl -sf http://localhost:15002/admin/replication/status)
for field in primary replicas host lag_bytes lag_seconds status; do grep -q "\"$field\":" <<<"$admin"; done
eventually 'curl -sf http://localhost:15002/admin/replication/status | grep streaming'

# Master handles writes, replicas handle reads
post() { curl -sf -X POST -H "Content-Type: application/json" "$@"; }
put() { curl -sf -X PUT -H "Content-Type: application/json" "$@"; }
put http://localhost:15002/v1/collections/collection -d '{"dimension":3}'
put http://localhost:15002/v1/collections/collection/documents/1 -d '{"vector":[0.1,0.9,0]}'
post http://localhost:15612/v1/collections/collection/search -d '{"vector":[0,1,0]}' | grep '"id":"1"'

# Insert and search text instead of vectors, like the example's insert_text and search
put http://localhost:15002/v1/collections/texts -d '{"text_fields":["text"]}'
put http://localhost:15002/v1/collections/texts/documents/1 -d '{"metadata":{"text":"New document"}}'
post http://localhost:15612/v1/collections/texts/search -d '{"text":"document"}' | grep '"id":"1"'

# Promote a replica
post http://localhost:15612/replication/promote -d '{}' | grep '"done":true'

# Monitoring Replication: a replica that is down, here the former master, keeps all of its fields
eventually 'post http://localhost:15612/kv/set -d "{\"key\":\"k\",\"value\":\"v\",\"concern\":\"2:applied\"}"'
kill %1 && wait %1 || true
eventually 'curl -sf http://localhost:15612/replication/replicas | grep "\"Disconnected\",\"lag_ms\":.*\"operations_synced\":[1-9]"'
