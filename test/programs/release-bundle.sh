#!/usr/bin/env bash
# release-bundle.sh COMMIT: builds the bundle of an earlier release from git's history, with the tools of this checkout, and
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
  # The links to the workspaces are relative, so they lead to the release's own sources.
  cp -al "$repository/node_modules" . 2>/dev/null || { rm -rf node_modules && cp -a "$repository/node_modules" .; }
  STRONGROOM_COMMIT=${commit:0:8} npm run package -- code
  rm -rf node_modules
}

cached "bundle-$commit" bin/strongroom build_bundle
echo "$folder"
