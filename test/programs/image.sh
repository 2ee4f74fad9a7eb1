#!/usr/bin/env bash
# image.sh FOLDER ROOT NAME CONFIG: loads the files below ROOT as an image into the cluster that kubelet.sh runs in FOLDER.
# CONFIG is the image's `config` in JSON. Run it in the mounts of that cluster.
root=$2 name=$3 config=$4
set -euo pipefail
work=$(mktemp -d "$1/image.XXXXXX")
trap 'rm -r "$work"' EXIT
digest=$(tar --create --directory "$root" . | tee "$work/files.tar" | openssl dgst -sha256 -r)
cd "$work"
printf '{ "architecture": "%s", "os": "linux", "config": %s, "rootfs": { "type": "layers", "diff_ids": ["sha256:%s"] } }' \
  "$(dpkg --print-architecture)" "$config" "${digest%% *}" >image.json
printf '[{ "RepoTags": ["%s"], "Config": "image.json", "Layers": ["files.tar"] }]' "$name" >manifest.json
tar --create manifest.json image.json files.tar | ctr --namespace k8s.io images import - >/dev/null
