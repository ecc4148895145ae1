# A three-node cluster on one machine, for evaluation. It does not survive the loss of that machine.
#   docker compose up --detach
#   docker compose run --rm client status
#   docker compose run --rm client kv put greeting hello
#   docker compose kill n1        # kill any one node, then put and get again

x-node: &node
  image: quorate
  command: ["server", "--config", "/etc/quorate/quorate.yaml"]
  depends_on:
    certs: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits:
    nofile: 262144
  healthcheck:
    # Uses openssl, because the image has no curl. The probe needs no credentials.
    test: ["CMD-SHELL", "printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' | openssl s_client -quiet -connect 127.0.0.1:7402 2>/dev/null | head -n 1 | grep -q ' 200'"]
    interval: 5s
    timeout: 2s
    retries: 6

services:
  # Creates a CA, the node certificates and the administrator's certificate at the first start.
  # All containers share these files. In production, give each node only its own key.
  certs:
    image: quorate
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
    image: quorate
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
