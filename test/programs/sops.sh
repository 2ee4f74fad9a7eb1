#!/usr/bin/env bash
# Installs SOPS, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge sops go-sops
echo "$bin/sops"
