# Three nodes on one machine, to try out a cluster. After "docker compose up -d", run
# "docker compose exec node-0 strongroom setup".
x-node: &node
  build: .
  image: strongroom:0.8.0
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
  environment:
    VAULT_CACERT: /var/lib/strongroom/https-ca.crt
    STRONGROOM_JOIN_FILES: /run/strongroom/join-node-1,/run/strongroom/join-node-2

services:
  node-0:
    <<: *node
    hostname: node-0
    volumes:
      - data-0:/var/lib/strongroom
      - audit-0:/var/log/strongroom
      - backups:/var/backups/strongroom
      - join:/run/strongroom
      - setup:/etc/strongroom
      - ./packaging/compose/node-0.json:/etc/strongroom/node.json:ro
    ports: ["127.0.0.1:8200:8200", "127.0.0.1:8202:8202"]
  node-1:
    <<: *node
    hostname: node-1
    volumes:
      - data-1:/var/lib/strongroom
      - audit-1:/var/log/strongroom
      - backups:/var/backups/strongroom
      - join:/run/strongroom
      - ./packaging/compose/node-1.json:/etc/strongroom/node.json:ro
    ports: ["127.0.0.1:8210:8200", "127.0.0.1:8212:8202"]
  node-2:
    <<: *node
    hostname: node-2
    volumes:
      - data-2:/var/lib/strongroom
      - audit-2:/var/log/strongroom
      - backups:/var/backups/strongroom
      - join:/run/strongroom
      - ./packaging/compose/node-2.json:/etc/strongroom/node.json:ro
    ports: ["127.0.0.1:8220:8200", "127.0.0.1:8222:8202"]

volumes:
  data-0:
  data-1:
  data-2:
  audit-0:
  audit-1:
  audit-2:
  backups:
  # Records that the cluster was set up, so that an empty data volume counts as lost data.
  setup:
  # Join tokens pass through memory.
  join:
    driver_opts: { type: tmpfs, device: tmpfs, o: "uid=10001,mode=0700,size=1m" }
