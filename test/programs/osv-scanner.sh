#!/usr/bin/env bash
# Installs osv-scanner, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge osv-scanner osv-scanner
echo "$bin/osv-scanner"
