#!/usr/bin/env bash
# Builds ZLint, the linter for certificates and CRLs, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
go_command zlint github.com/zmap/zlint/v3/cmd/zlint v3.7.3
