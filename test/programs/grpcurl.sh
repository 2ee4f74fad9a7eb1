#!/usr/bin/env bash
# Installs grpcurl and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge grpcurl grpcurl
echo "$bin/grpcurl"
