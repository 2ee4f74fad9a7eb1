#!/usr/bin/env bash
# Installs Prometheus and prints the path of its promtool.
set -- . 0
. "$(dirname "$0")/lib.sh"
need promtool prometheus
command -v promtool
