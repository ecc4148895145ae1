# A primary with two semi-sync replicas on one machine, for evaluation. Failover is manual.
#   docker compose up --wait
#   docker compose run --rm client kv put greeting hello
#   docker compose kill n1
#   docker compose run --rm client failover

services:
  certs:
    extends: {file: ../compose.yaml, service: certs}
  # The roles apply only at the first start. After a failover, n1 returns as a replica.
  n1:
    extends: {file: ../compose.yaml, service: n1}
    environment: {QUORATE_REPLICATION_ROLE: primary}
    volumes: &config ["./quorate.yaml:/etc/quorate/quorate.yaml:ro"]
  n2:
    extends: {file: ../compose.yaml, service: n2}
    environment: &replica {QUORATE_REPLICATION_ROLE: replica, QUORATE_REPLICATION_PRIMARY_ADDRESS: "n1:7400"}
    volumes: *config
  n3:
    extends: {file: ../compose.yaml, service: n3}
    environment: *replica
    volumes: *config
  client:
    extends: {file: ../compose.yaml, service: client}

volumes:
  tls:
  n1:
  n2:
  n3:
