#!/usr/bin/env bash
# Builds the engine on OpenBao's SDK, and prints the path of the program. It shares no compiled package with plugins.sh.
set -- . 0
. "$(dirname "$0")/lib.sh"
cd "$(dirname "$0")/openbao-plugin"
name=openbao-plugin-$(cat go.mod ./*.go | sha256sum | cut -c1-12)
cached "$name" openbao-plugin go_install "$cache/$name" -buildvcs=false .
echo "$cache/$name/openbao-plugin"
