#!/usr/bin/env bash
# Builds kubeseal, the client of Sealed Secrets, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
go_command kubeseal github.com/bitnami/sealed-secrets/cmd/kubeseal v0.40.0
