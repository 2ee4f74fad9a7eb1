#!/usr/bin/env bash
# Builds ZLint, the linter for certificates and CRLs, and prints the path of the command.
set -- . 0
. "$(dirname "$0")/lib.sh"
version=v3.7.3
target=${XDG_CACHE_HOME:-$HOME/.cache}/strongroom-services/zlint-$version
if [ ! -x "$target/zlint" ]; then
  if ! command -v go >/dev/null; then
    forge go go-nocgo
    PATH=$bin:$PATH
  fi
  CGO_ENABLED=0 GOBIN=$target go install "github.com/zmap/zlint/v3/cmd/zlint@$version" >&2
fi
echo "$target/zlint"
