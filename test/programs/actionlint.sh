#!/usr/bin/env bash
# Installs actionlint, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge actionlint actionlint
echo "$bin/actionlint"
