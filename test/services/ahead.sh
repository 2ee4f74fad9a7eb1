#!/usr/bin/env bash
# Installs the programs that are not Debian's, so that .ci/run can do it while other steps leave a core idle. It only saves
# time: a test installs whatever is missing when it starts.
services=$(dirname "$0")
set -- . 0
. "$services/lib.sh"
forge kube-apiserver kubernetes-server
forge mysqld mysql-server
forge weed seaweedfs
for script in etcdctl grpcurl helm kubectl opentofu kubeseal zlint; do "$services/$script.sh"; done
