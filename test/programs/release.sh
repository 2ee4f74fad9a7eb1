#!/usr/bin/env bash
# release.sh COMMIT: installs the sources of a release from git's history, and prints their folder. Unlike a bundle, this
# works for every release.
repository=$(realpath "$(dirname "$0")/../..")
commit=$(git -C "$repository" rev-parse --verify "$1^{commit}") || exit
set -- . 0
. "$(dirname "$0")/lib.sh"
folder=$cache/release-$commit

install_release() {
  mkdir "$folder"
  git -C "$repository" archive "$commit" | tar -x -C "$folder"
  cd "$folder"
  npm ci --omit=dev --omit=optional --prefer-offline
}

cached "release-$commit" bin/strongroom install_release
echo "$folder"
