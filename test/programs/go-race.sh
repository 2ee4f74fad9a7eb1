#!/usr/bin/env bash
# go-race.sh ARGUMENT...: runs Go with the race detector. Tests use no other flags, so that gRPC is compiled only once.
arguments=("$@")
set -- . 0
. "$(dirname "$0")/lib.sh"
command -v gcc >/dev/null || need gcc gcc libc6-dev
CGO_ENABLED=1 CC=gcc GOFLAGS="-race -buildvcs=false" GOGC=400 exec go "${arguments[@]}"
