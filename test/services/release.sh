#!/usr/bin/env bash
# release.sh COMMIT: installs an earlier release from git's history, and prints its folder. The check of upgrades and the
# tests of the client libraries share it.
repository=$(dirname "$0")/../..
commit=$(git -C "$repository" rev-parse --verify "$1^{commit}") || exit
set -- . 0
. "$(dirname "$0")/lib.sh"
folder=$cache/release-$commit

install_release() {
  mkdir "$folder"
  git -C "$repository" archive "$commit" | tar -x -C "$folder"
  cd "$folder"
  npm ci --omit=dev --omit=optional --prefer-offline --no-audit
}

cached "release-$commit" bin/strongroom install_release
echo "$folder"
