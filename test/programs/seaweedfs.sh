#!/usr/bin/env bash
# SeaweedFS with its S3 server on http://127.0.0.1:PORT, access key admin, secret key $PASSWORD (parts). It starts
# without buckets. A file FOLDER/options holds more options for `weed server`. FOLDER/shell runs `weed shell`.
. "$(dirname "$0")/lib.sh"
forge weed seaweedfs
cat >"$dir/s3.json" <<JSON
{"identities": [{"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": "$password"}], "actions": ["Admin"]}]}
JSON
# The master, the volume server and the filer each listen for HTTP and for gRPC. Their ports are below the range that
# the kernel hands out, and stay the same when the folder is used again.
if [ ! -f "$dir/ports" ]; then
  ports=()
  for ((next = 10000 + RANDOM % 9900; ${#ports[@]} < 7; next++)); do
    if ! (: <"/dev/tcp/127.0.0.1/$next") 2>/dev/null; then ports+=("$next"); fi
  done
  echo "${ports[*]}" >"$dir/ports"
fi
read -r -a ports <"$dir/ports"
options=()
if [ -f "$dir/options" ]; then read -r -a options <"$dir/options" || true; fi
printf '#!/bin/sh\nexec "%s" shell -master=127.0.0.1:%s.%s -filer=127.0.0.1:%s.%s\n' "$bin/weed" "${ports[@]:0:2}" "${ports[@]:4:2}" >"$dir/shell"
chmod +x "$dir/shell"
mkdir -p "$dir/data"
own nobody
cd "$dir"
# After SIGTERM the server takes up to 30 s to end, so this shell stays and kills it. The kernel does so if the shell is killed.
become nobody setpriv --pdeathsig KILL "$bin/weed" server -dir="$dir/data" -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
  -master.port="${ports[0]}" -master.port.grpc="${ports[1]}" -master.volumeSizeLimitMB=1024 \
  -volume.port="${ports[2]}" -volume.port.grpc="${ports[3]}" -volume.max=200 -volume.preStopSeconds=0 \
  -volume.minFreeSpace=0 -filer.port="${ports[4]}" -filer.port.grpc="${ports[5]}" -filer.localSocket="$dir/filer.sock" \
  -s3 -s3.config="$dir/s3.json" -s3.port="$port" -s3.port.grpc="${ports[6]}" -s3.port.iceberg=0 \
  -s3.localSocket="$dir/s3.sock" "${options[@]}" &
trap 'kill -KILL $!; wait' TERM INT
wait $!
