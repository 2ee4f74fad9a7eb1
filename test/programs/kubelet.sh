#!/usr/bin/env bash
# kubelet.sh FOLDER: a Kubernetes cluster of one machine that runs pods, with Services, DNS and volumes. It needs root.
# FOLDER/ready appears once it works. FOLDER/pid names the process whose network and mounts `nsenter` must enter, and a SIGKILL
# for it ends everything. The servers log to FOLDER/*.log, and the volumes are in FOLDER/volumes.
#
# The cluster has namespaces of its own and no route out, and changes no setting or control group of the machine. So it
# enforces no limits, pulls no image, and knows no network policies.
self=$(realpath "$0")
stage=${2:-outside}
set -- "${1:?usage: kubelet.sh FOLDER}" 6443
. "$(dirname "$self")/lib.sh"
machine=10.244.0.1 pod_network=10.244.0.0/24 service_network=10.96.0.0/16

if [ "$stage" = outside ]; then
  [ "$(id -u)" = 0 ] || { echo "a kubelet needs root" >&2 && exit 1; }
  need containerd containerd runc
  need /usr/lib/cni/bridge containernetworking-plugins
  need iptables iptables
  need ip iproute2
  need openssl openssl
  need curl curl
  # The programs of two images: the pause container, and the tests' applications.
  need catatonit catatonit
  need busybox busybox-static
fi
forge etcd etcd
forge coredns coredns
coredns=$bin/coredns
forge kubectl kubernetes-client
PATH=$bin:$PATH
forge kubelet kubernetes-server
PATH=$bin:$PATH
cd "$dir"
if [ "$stage" = outside ]; then
  echo $$ >pid
  exec setpriv --pdeathsig KILL unshare --net --mount --uts --ipc --pid --mount-proc --kill-child "$self" "$dir" inside
fi

unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
export KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache
hostname machine

# containerd and the kubelet keep their state in the usual places, which are private here.
mkdir -p var/lib var/log sysctl cni volumes
mount -t tmpfs tmpfs /run
for folder in lib log; do mount --bind "var/$folder" "/var/$folder"; done
findmnt --submounts --list --noheadings --output TARGET /sys | xargs -n 1 mount -o remount,bind,ro
# The kubelet would set these for the whole machine, unless it finds them set.
pretend() { echo "$2" >"sysctl/${1##*/}" && mount --bind "sysctl/${1##*/}" "/proc/sys/$1"; }
pretend vm/overcommit_memory 1
pretend vm/panic_on_oom 0
pretend kernel/panic 10
pretend kernel/panic_on_oops 1
pretend kernel/keys/root_maxkeys 1000000
pretend kernel/keys/root_maxbytes 25000000
mount --make-rshared /

# Without a fixed address, the bridge would take that of a pod, and lose it with the pod.
ip -batch - <<IP
link set lo up
link add bridge0 address 02:00:0a:f4:00:01 type bridge
address add $machine/24 dev bridge0
link set bridge0 up
route add $service_network dev bridge0
IP
for setting in ipv4/ip_forward bridge/bridge-nf-call-iptables; do echo 1 >"/proc/sys/net/$setting"; done

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 7 -keyout tls.key -out tls.crt -subj /CN=kubernetes \
  -addext "subjectAltName=IP:127.0.0.1,IP:10.96.0.1,DNS:kubernetes.default.svc" 2>/dev/null
echo '*' >controllers
printf '%s\n' --bind-address=0.0.0.0 "--advertise-address=$machine" --endpoint-reconciler-type=lease \
  "--service-cluster-ip-range=$service_network" --kubelet-preferred-address-types=InternalIP >flags

# In this mode runc does without control groups.
printf '#!/bin/sh\nexec runc --rootless=true "$@"\n' >runtime
chmod +x runtime
cat >containerd.toml <<CONF
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins]
"io.containerd.monitor.v1.cgroups".no_prometheus = true
[plugins."io.containerd.grpc.v1.cri"]
disable_apparmor = true
disable_cgroup = true
restrict_oom_score_adj = true
sandbox_image = "docker.io/library/pause:local"
cni = { conf_dir = "$dir/cni", bin_dir = "/usr/lib/cni" }
containerd = { runtimes = { runc = { runtime_type = "io.containerd.runc.v2", options = { BinaryName = "$dir/runtime" } } } }
CONF
cat >cni/bridge.conflist <<CONF
{
  "name": "pods",
  "cniVersion": "1.0.0",
  "plugins": [{
    "type": "bridge",
    "bridge": "bridge0",
    "hairpinMode": true,
    "ipam": { "type": "host-local", "subnet": "$pod_network", "routes": [{ "gw": "$machine", "dst": "$service_network" }] }
  }]
}
CONF
oom_score=$(</proc/self/oom_score_adj)
cat >kubelet.yaml <<CONF
kind: KubeletConfiguration
apiVersion: kubelet.config.k8s.io/v1beta1
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
tlsCertFile: $dir/tls.crt
tlsPrivateKeyFile: $dir/tls.key
clusterDomain: cluster.local
clusterDNS: [$machine]
resolvConf: ""
volumePluginDir: $dir/volume-plugins
# The machine's resources are not the kubelet's to manage.
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: { memory.available: 0% }
failSwapOn: false
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
maxOpenFiles: $(ulimit -Hn)
oomScoreAdj: $oom_score
CONF
cat >Corefile <<CONF
. {
  bind $machine
  kubernetes cluster.local {
    kubeconfig $dir/kubeconfig test
  }
}
CONF

# Prints the default StorageClass, and volumes for one claim each. They are empty disks: root's, with a lost+found.
storage() {
  echo '{ "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": true,
    "metadata": { "name": "local", "annotations": { "storageclass.kubernetes.io/is-default-class": "true" } } }'
  for number in $(seq 40); do
    install -d -m 0700 "volumes/disk-$number/lost+found"
    cat <<JSON
{ "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": "disk-$number" }, "spec": {
  "storageClassName": "local", "accessModes": ["ReadWriteOnce", "ReadWriteMany"], "capacity": { "storage": "20Gi" },
  "local": { "path": "$dir/volumes/disk-$number" }, "nodeAffinity": { "required": { "nodeSelectorTerms": [
    { "matchFields": [{ "key": "metadata.name", "operator": "In", "values": ["machine"] }] }] } } } }
JSON
  done
}

servers=()
launch() {
  "${@:2}" >"$1.log" 2>&1 &
  servers+=($!)
}
retry() {
  until "$@" >retry.log 2>&1; do
    for server in "${servers[@]}"; do kill -0 "$server"; done
    sleep 0.5
  done
}
image() { "$(dirname "$self")/image.sh" "$dir" "$@"; }

launch control-plane "$(dirname "$self")/kubernetes.sh" "$dir" "$port"
launch containerd containerd --config containerd.toml
retry ctr version
install -D "$(command -v catatonit)" pause/catatonit
image pause docker.io/library/pause:local '{ "Entrypoint": ["/catatonit", "-P"] }'
install -D "$(command -v busybox)" busybox/bin/busybox
busybox --list | grep -vx busybox | xargs -I NAME ln -s busybox busybox/bin/NAME
image busybox docker.io/library/busybox:1.37 '{ "Env": ["PATH=/bin"] }'
retry test -s kubeconfig
retry curl -fs --cacert tls.crt "https://127.0.0.1:$port/readyz"
launch kubelet kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $machine
launch scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
launch dns "$coredns" -conf Corefile
storage | kubectl create --validate=false --filename - >/dev/null
retry kubectl wait --for=condition=Ready node/machine
launch proxy kube-proxy --kubeconfig kubeconfig --cluster-cidr $pod_network --oom-score-adj "$oom_score" --conntrack-max-per-core 0
retry curl -fs -m 2 --cacert tls.crt https://10.96.0.1/readyz
touch ready
wait -n "${servers[@]}"
