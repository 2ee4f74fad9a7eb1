#!/usr/bin/env bash
# The control plane of Kubernetes with RBAC on https://127.0.0.1:PORT, without nodes: pods are created and never run. The
# administrator's token is the password. FOLDER must contain tls.crt and tls.key, which also signs the tokens of service
# accounts. These files in FOLDER are optional:
#   controllers   the controllers of kube-controller-manager, separated by commas. Without the file it does not run.
#   flags         further flags of the API server, one a line.
#   snapshot      the path of a snapshot, from which etcd is restored.
#   hold          delays the next start of the API server until the file is removed.
# The API server starts again after a SIGKILL. Its process id is in apiserver.pid.
. "$(dirname "$0")/lib.sh"
forge etcd etcd
etcd=$bin/etcd
forge kube-apiserver kubernetes-server
cd "$dir"
touch flags
echo "$password,admin,admin,system:masters" >tokens.csv
cat >kubeconfig <<CONF
apiVersion: v1
kind: Config
clusters: [{ name: test, cluster: { server: "https://127.0.0.1:$port", certificate-authority: tls.crt } }]
users: [{ name: admin, user: { token: "$password" } }]
contexts: [{ name: test, context: { cluster: test, user: admin } }]
current-context: test
CONF
# All servers end with this shell, at once: there is nothing to save.
start() { setpriv --pdeathsig KILL "$@" & }
if [ -s snapshot ]; then
  "${etcd}ctl" snapshot restore "$(cat snapshot)" --data-dir etcd \
    --initial-advertise-peer-urls unix://peer:0 --initial-cluster default=unix://peer:0
fi
# etcd listens on sockets in the folder.
start "$etcd" --data-dir etcd --unsafe-no-fsync --log-level error \
  --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 --listen-peer-urls unix://peer:0 \
  --initial-advertise-peer-urls unix://peer:0 --initial-cluster default=unix://peer:0
has_manager=
while :; do
  while [ -e hold ]; do sleep 0.1; done
  mapfile -t flags <flags
  # Services get addresses on loopback, so the API server dials no other machine for a webhook's service.
  start "$bin/kube-apiserver" --etcd-servers "unix://$dir/client:0" \
    --bind-address 127.0.0.1 --secure-port "$port" --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-issuer https://kubernetes.test --service-account-key-file tls.crt --client-ca-file tls.crt \
    --service-account-signing-key-file tls.key --service-cluster-ip-range 127.96.0.0/16 "${flags[@]}"
  server=$!
  echo $server >apiserver.pid
  if [ -s controllers ] && [ -z "$has_manager" ]; then
    has_manager=yes
    # The manager ends if the API server is not healthy within ten seconds.
    until curl -fs -m 5 -o /dev/null --noproxy '*' --cacert tls.crt "https://127.0.0.1:$port/readyz"; do
      kill -0 $server
      sleep 0.3
    done
    start "$bin/kube-controller-manager" --kubeconfig kubeconfig --secure-port 0 --leader-elect=false \
      --controllers "$(cat controllers)" --kube-api-qps 500 --kube-api-burst 500 --root-ca-file tls.crt \
      --flex-volume-plugin-dir "$dir/volume-plugins" --service-account-private-key-file tls.key
  fi
  status=0
  wait $server || status=$?
  [ $status = 137 ] || exit $status
done
