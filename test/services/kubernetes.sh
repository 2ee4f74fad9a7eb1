#!/usr/bin/env bash
# The API server of Kubernetes with RBAC on https://127.0.0.1:PORT, without controllers and nodes. The administrator's token
# is the password. FOLDER must contain tls.crt and tls.key, which also signs the tokens of service accounts.
. "$(dirname "$0")/lib.sh"
forge etcd etcd
etcd=$bin/etcd
forge kube-apiserver kubernetes-server
cd "$dir"
echo "$password,admin,admin,system:masters" >tokens.csv
# etcd listens on sockets in the folder. Both servers end with this shell, at once: there is nothing to save.
setpriv --pdeathsig KILL "$etcd" --data-dir etcd --unsafe-no-fsync --log-level error \
  --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 --listen-peer-urls unix://peer:0 \
  --initial-advertise-peer-urls unix://peer:0 --initial-cluster default=unix://peer:0 &
setpriv --pdeathsig KILL "$bin/kube-apiserver" --etcd-servers "unix://$dir/client:0" \
  --bind-address 127.0.0.1 --secure-port "$port" --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
  --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-issuer https://kubernetes.test --service-account-key-file tls.crt \
  --service-account-signing-key-file tls.key --service-cluster-ip-range 10.0.0.0/24 &
wait -n
