# A three-node cluster on one machine, for evaluation. It does not survive the loss of that machine.
#   docker compose up --wait
#   docker compose run --rm client status
#   docker compose run --rm client kv put greeting hello
#   docker compose kill n1        # kill any one node, then put and get again

x-container: &container
  image: quorate
  read_only: true
  tmpfs: ["/tmp:noexec"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges"]

x-node: &node
  <<: *container
  command: ["server", "--config", "/etc/quorate/quorate.yaml"]
  depends_on:
    certs: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 60s
  healthcheck:
    test: ["CMD", "quorate", "node", "health", "--cacert", "/etc/quorate/tls/ca.pem"]
    interval: 10s
    timeout: 10s
    retries: 3
    start_period: 60s

services:
  # Creates a CA, the node certificates and the administrator's certificate at the first start.
  # All containers share these files. In production, give each node only its own key.
  certs:
    <<: *container
    entrypoint: ["sh", "-c"]
    command:
      - >-
        test -f /etc/quorate/tls/ca.pem || quorate certs create --dir /etc/quorate/tls --cluster compose
        --node n1=n1,localhost,127.0.0.1 --node n2=n2,localhost,127.0.0.1 --node n3=n3,localhost,127.0.0.1
    volumes: ["tls:/etc/quorate/tls"]

  n1:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n1
      QUORATE_ADVERTISE_HOST: n1
      QUORATE_TLS_CERT_PATH: /etc/quorate/tls/n1.pem
      QUORATE_TLS_KEY_PATH: /etc/quorate/tls/n1-key.pem
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls:/etc/quorate/tls:ro", "n1:/var/lib/quorate"]
    ports: ["127.0.0.1:7402:7402"]
  n2:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n2
      QUORATE_ADVERTISE_HOST: n2
      QUORATE_TLS_CERT_PATH: /etc/quorate/tls/n2.pem
      QUORATE_TLS_KEY_PATH: /etc/quorate/tls/n2-key.pem
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls:/etc/quorate/tls:ro", "n2:/var/lib/quorate"]
    ports: ["127.0.0.1:7412:7402"]
  n3:
    <<: *node
    environment:
      QUORATE_NODE_NAME: n3
      QUORATE_ADVERTISE_HOST: n3
      QUORATE_TLS_CERT_PATH: /etc/quorate/tls/n3.pem
      QUORATE_TLS_KEY_PATH: /etc/quorate/tls/n3-key.pem
    volumes: ["./quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls:/etc/quorate/tls:ro", "n3:/var/lib/quorate"]
    ports: ["127.0.0.1:7422:7402"]

  # The client runs inside the Compose network, where the nodes' addresses resolve.
  client:
    <<: *container
    profiles: ["client"]
    environment:
      QUORATE_ENDPOINTS: n1:7400,n2:7400,n3:7400
      QUORATE_CACERT: /etc/quorate/tls/ca.pem
      QUORATE_CLIENT_CERT: /etc/quorate/tls/admin.pem
      QUORATE_CLIENT_KEY: /etc/quorate/tls/admin-key.pem
    volumes: ["tls:/etc/quorate/tls:ro"]

volumes:
  tls:
  n1:
  n2:
  n3:
