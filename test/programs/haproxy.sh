#!/usr/bin/env bash
# HAProxy with FOLDER/haproxy.cfg, which names its ports.
. "$(dirname "$0")/lib.sh"
need haproxy haproxy
exec haproxy -db -f "$dir/haproxy.cfg"
