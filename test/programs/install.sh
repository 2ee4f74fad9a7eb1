#!/usr/bin/env bash
# install.sh COMMAND PACKAGE...: installs the Debian packages if the command is missing.
command=$1 packages=("${@:2}")
set -- . 0
. "$(dirname "$0")/lib.sh"
need "$command" "${packages[@]}"
