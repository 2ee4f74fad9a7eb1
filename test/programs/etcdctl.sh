#!/usr/bin/env bash
# Installs etcdctl and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge etcdctl etcd
echo "$bin/etcdctl"
