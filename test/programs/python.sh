#!/usr/bin/env bash
# Installs the Python environment for the work on packages/client-python, and prints the path of its interpreter.
set -- . 0
. "$(dirname "$0")/lib.sh"
requirements=$(dirname "$0")/../../packages/client-python/requirements-dev.txt
name=python-$(sha256sum <"$requirements" | cut -c1-12)

install_environment() {
  if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 15))'; then
    echo "python3 must be Python 3.15 or newer" >&2
    exit 1
  fi
  python3 -m venv "$cache/$name"
  "$cache/$name/bin/pip" install -q --disable-pip-version-check --no-compile -r "$requirements"
}

cached "$name" bin/python install_environment
echo "$cache/$name/bin/python"
