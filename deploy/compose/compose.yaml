# A three-node cluster on one machine, for evaluation. It does not survive the loss of that machine.
#   docker compose up --detach
#   docker compose run --rm client status
#   docker compose run --rm client kv put greeting hello
#   docker compose kill n1        # kill any one node, then put and get again
version: "3.8"

x-node: &node
  image: quorate
  command: ["server", "--config", "/etc/quorate/quorate.yaml"]
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits:
    nofile: 262144
  healthcheck:
    # Uses bash's /dev/tcp, because the image has no curl.
    test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7402 && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && head -n 1 <&3 | grep -q ' 200'"]
    interval: 5s
    timeout: 2s
    retries: 6

services:
  n1:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n1
      QUORATE_ADVERTISE_HOST: n1
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "n1:/var/lib/quorate"]
    ports: ["127.0.0.1:7402:7402"]
  n2:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n2
      QUORATE_ADVERTISE_HOST: n2
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "n2:/var/lib/quorate"]
    ports: ["127.0.0.1:7412:7402"]
  n3:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n3
      QUORATE_ADVERTISE_HOST: n3
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "n3:/var/lib/quorate"]
    ports: ["127.0.0.1:7422:7402"]

  # The client runs inside the Compose network, where the nodes' addresses resolve.
  client:
    image: quorate
    profiles: ["client"]
    environment:
      QUORATE_ENDPOINTS: n1:7400,n2:7400,n3:7400

volumes:
  n1:
  n2:
  n3:
