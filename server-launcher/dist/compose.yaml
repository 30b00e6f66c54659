# Three nodes on one machine, for development and tests. Build the image from the Dockerfile in this directory, then:
#
#   docker compose run --rm queue certs -cluster=shop node01=node01 node02=node02 node03=node03
#   export RAFTQUEUE_TOKEN=$(docker compose run --rm -T queue token ops admin)
#   docker compose up -d
#   docker compose run --rm queue send orders hello
#   docker compose run --rm queue status
#
# The token is printed only once. Outside Docker, use https://localhost:3000, :3002 and :3004 with the token and the CA
# from "docker compose cp node01:/config/certs/ca.pem .".
name: raftqueue

x-image: &image
  image: raftqueue:0.9.0
  pull_policy: never # it is built locally

x-node: &node
  <<: *image
  restart: unless-stopped
  # A node transfers leadership and exits within 10 s, or 25 s if it hands over its vote (RAFTQUEUE_VOTERS).
  stop_grace_period: 30s
  # The heap gets half of the memory: see the Dockerfile.
  mem_limit: 1g

# Nodes are addressed by service name. Container names may have an underscore, which Java clients reject under TLS.
x-cluster: &cluster
  RAFTQUEUE_MEMBERS: node01=node01:3001,node02=node02:3001,node03=node03:3001
  RAFTQUEUE_TLS: certs
  RAFTQUEUE_ACCESS: access.txt

services:
  node01:
    <<: *node
    environment:
      <<: *cluster
      RAFTQUEUE_ID: node01
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["node01:/data", "config:/config:ro"]

  node02:
    <<: *node
    environment:
      <<: *cluster
      RAFTQUEUE_ID: node02
    ports: ["127.0.0.1:3002:3000"]
    volumes: ["node02:/data", "config:/config:ro"]

  node03:
    <<: *node
    environment:
      <<: *cluster
      RAFTQUEUE_ID: node03
    ports: ["127.0.0.1:3004:3000"]
    volumes: ["node03:/data", "config:/config:ro"]

  # The command line. Its profile keeps "docker compose up" from starting it.
  queue:
    <<: *image
    profiles: [tools]
    environment:
      RAFTQUEUE_SERVER: node01:3000,node02:3000,node03:3000
      RAFTQUEUE_CA: certs/ca.pem
      RAFTQUEUE_TOKEN: # from your shell
    volumes: ["config:/config"]

volumes:
  config:
  node01:
  node02:
  node03:
