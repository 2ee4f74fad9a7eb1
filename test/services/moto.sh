#!/usr/bin/env bash
# AWS as moto answers it, KMS included, on http://127.0.0.1:PORT. Takes any access key, and checks signatures only
# after a POST of "0" to /moto-api/reset-auth.
. "$(dirname "$0")/lib.sh"
version=5.2.7
venv=${XDG_CACHE_HOME:-$HOME/.cache}/strongroom-services/moto-$version
# Several test files start it at once.
exec 9>"/tmp/strongroom-moto-$(id -u).lock"
flock 9
if [ ! -x "$venv/bin/moto_server" ]; then
  python3 -m venv "$venv"
  "$venv/bin/pip" install -q --disable-pip-version-check "moto==$version" flask flask-cors >&2
fi
exec 9>&-
exec "$venv/bin/moto_server" -H 127.0.0.1 -p "$port"
