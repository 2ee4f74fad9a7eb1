#!/usr/bin/env bash
# Builds the plugins that tests run, and prints their folder. It has `test-plugin`, and the tools of plugins/go.mod.
# The first build takes minutes.
set -- . 0
. "$(dirname "$0")/lib.sh"
cd "$(dirname "$0")/plugins"
name=plugins-$(cat go.mod ./*/*.go | sha256sum | cut -c1-12)

# Benchmarks run these programs too, so they are optimized.
build_plugins() {
  CGO_ENABLED=0 GOGC=400 go build -buildvcs=false -trimpath -ldflags='-s -w' -gcflags='all=-dwarf=false' -o "$cache/$name/" tool ./...
}

cached "$name" test-plugin build_plugins
echo "$cache/$name"
