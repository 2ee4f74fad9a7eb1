#!/usr/bin/env bash
# Installs Helm and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge helm kubernetes-helm
echo "$bin/helm"
