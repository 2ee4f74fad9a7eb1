#!/usr/bin/env bash
# Prometheus with FOLDER/prometheus.yml.
. "$(dirname "$0")/lib.sh"
need prometheus prometheus
exec prometheus --config.file="$dir/prometheus.yml" --storage.tsdb.path="$dir/data" --web.listen-address="127.0.0.1:$port"
