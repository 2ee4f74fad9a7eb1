#!/usr/bin/env bash
# Installs kubectl and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge kubectl kubernetes-client
echo "$bin/kubectl"
