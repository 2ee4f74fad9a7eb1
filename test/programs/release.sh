#!/usr/bin/env bash
# release.sh COMMIT: installs an earlier release from git's history, and prints its folder. The check of upgrades and the
# tests of the client libraries share it.
repository=$(realpath "$(dirname "$0")/../..")
commit=$(git -C "$repository" rev-parse --verify "$1^{commit}") || exit
set -- . 0
. "$(dirname "$0")/lib.sh"
folder=$cache/release-$commit

install_release() {
  mkdir "$folder"
  git -C "$repository" archive "$commit" | tar -x -C "$folder"
  cd "$folder"
  # A release shares most packages with this checkout, and linking them is several times as fast as unpacking them. npm then
  # replaces those that differ from the release's lock file, or installs all if they are on another file system.
  mkdir node_modules
  cp -al "$repository"/node_modules/* node_modules 2>/dev/null || rm -rf node_modules
  npm install --no-save --omit=dev --omit=optional --prefer-offline --no-audit
}

cached "release-$commit" bin/strongroom install_release
echo "$folder"
