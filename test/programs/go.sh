#!/usr/bin/env bash
# Installs Go if it is missing, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
need_go
command -v go
