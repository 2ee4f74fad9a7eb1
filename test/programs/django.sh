#!/usr/bin/env bash
# Installs Django beside the environment of python.sh, and prints the folder for PYTHONPATH.
set -- . 0
. "$(dirname "$0")/lib.sh"
version=6.1.4
python=$("$(dirname "$0")/python.sh")

cached "django-$version" django \
  "$python" -m pip install -q --disable-pip-version-check --no-compile --target "$cache/django-$version" "Django==$version"
echo "$cache/django-$version"
