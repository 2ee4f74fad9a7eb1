#!/usr/bin/env bash
# MongoDB on 127.0.0.1:PORT. It has no user, and lets a local client create the first one. It also takes TLS if FOLDER/tls.pem
# and ca.crt exist, and is a member of the replica set "tests" if FOLDER/set.key has the members' shared key.
. "$(dirname "$0")/lib.sh"
forge mongod mongodb
mkdir -p "$dir/data"
set --
if [ -f "$dir/tls.pem" ]; then
  set -- --tlsMode allowTLS --tlsCertificateKeyFile "$dir/tls.pem" --tlsCAFile "$dir/ca.crt" --tlsAllowConnectionsWithoutCertificates
fi
if [ -f "$dir/set.key" ]; then
  chmod 600 "$dir/set.key"
  set -- "$@" --replSet tests --keyFile "$dir/set.key" --oplogSize 16
fi
own nobody
become nobody "$bin/mongod" --dbpath "$dir/data" --bind_ip 127.0.0.1 --port "$port" --nounixsocket --auth --quiet \
  --wiredTigerCacheSizeGB 0.25 --setParameter diagnosticDataCollectionEnabled=false --setParameter scramSHA256IterationCount=5000 \
  --setParameter scramIterationCount=5000 --setParameter shutdownTimeoutMillisForSignaledShutdown=0 "$@"
