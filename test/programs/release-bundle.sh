#!/usr/bin/env bash
# release-bundle.sh COMMIT: builds the bundle of a release from git's history, with the tools of its own lock file, and
# prints its folder. That also has the release's chart and Dockerfile.
repository=$(realpath "$(dirname "$0")/../..")
commit=$(git -C "$repository" rev-parse --verify "$1^{commit}") || exit
set -- . 0
. "$(dirname "$0")/lib.sh"
folder=$cache/bundle-$commit

build_bundle() {
  mkdir "$folder"
  cd "$folder"
  git -C "$repository" archive "$commit" | tar -x
  npm ci --prefer-offline
  STRONGROOM_COMMIT=${commit:0:8} npm run package -- code
  rm -rf node_modules
}

cached "bundle-$commit" bin/strongroom build_bundle
echo "$folder"
