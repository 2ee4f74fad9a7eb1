# Three nodes on one machine, to try out a cluster. docs/start/install.md says how to start and unseal them.
x-node: &node
  build: .
  image: strongroom:0.4.0
  restart: unless-stopped
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: { core: 0 }
  # Both alike: no swap, which could hold keys.
  mem_limit: 1g
  memswap_limit: 1g
  tmpfs: [/tmp]
  environment: { VAULT_CACERT: /var/lib/strongroom/https-ca.crt }

services:
  node-0:
    <<: *node
    hostname: node-0
    command: ["server", "-config=/etc/strongroom/node-0.json"]
    volumes: ["data-0:/var/lib/strongroom", "./packaging/compose:/etc/strongroom:ro"]
    ports: ["127.0.0.1:8200:8200", "127.0.0.1:8202:8202"]
  node-1:
    <<: *node
    hostname: node-1
    command: ["server", "-config=/etc/strongroom/node-1.json"]
    volumes: ["data-1:/var/lib/strongroom", "./packaging/compose:/etc/strongroom:ro"]
    ports: ["127.0.0.1:8210:8200", "127.0.0.1:8212:8202"]
  node-2:
    <<: *node
    hostname: node-2
    command: ["server", "-config=/etc/strongroom/node-2.json"]
    volumes: ["data-2:/var/lib/strongroom", "./packaging/compose:/etc/strongroom:ro"]
    ports: ["127.0.0.1:8220:8200", "127.0.0.1:8222:8202"]

volumes:
  data-0:
  data-1:
  data-2:
