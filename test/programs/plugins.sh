#!/usr/bin/env bash
# Builds the plugins that tests run, and prints their folder. It has `test-plugin`, and the tools of plugins/go.mod.
# The first build takes minutes.
set -- . 0
. "$(dirname "$0")/lib.sh"
cd "$(dirname "$0")/plugins"
name=plugins-$(cat go.mod ./*/*.go | sha256sum | cut -c1-12)

# Benchmarks run these programs too, so they are optimized. With the same flags, `go vet` compiles nothing again.
build_plugins() {
  local flags=(-buildvcs=false -trimpath -gcflags='all=-dwarf=false')
  export CGO_ENABLED=0 GOGC=400
  go vet "${flags[@]}" ./...
  go build "${flags[@]}" -ldflags='-s -w' -o "$cache/$name/" tool ./...
}

cached "$name" test-plugin build_plugins
echo "$cache/$name"
