#!/usr/bin/env bash
# Installs the Python environment for the work on packages/client-python, and prints the path of its interpreter.
set -- . 0
. "$(dirname "$0")/lib.sh"
requirements=$(dirname "$0")/../../packages/client-python/requirements-dev.txt
name=python-$(sha256sum <"$requirements" | cut -c1-12)

install_environment() {
  python3 -c 'import ensurepip' 2>/dev/null || need /usr/share/python-wheels python3-venv
  python3 -m venv "$cache/$name"
  "$cache/$name/bin/pip" install -q --disable-pip-version-check --no-compile -r "$requirements"
}

cached "$name" bin/python install_environment
echo "$cache/$name/bin/python"
