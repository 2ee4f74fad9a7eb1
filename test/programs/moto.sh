#!/usr/bin/env bash
# AWS as moto answers it, KMS included, on http://127.0.0.1:PORT. Takes any access key, and checks signatures only
# after a POST of "0" to /moto-api/reset-auth.
. "$(dirname "$0")/lib.sh"
version=5.2.7
venv=$cache/moto-$version
install_moto() {
  python3 -m venv "$venv"
  "$venv/bin/pip" install -q --disable-pip-version-check "moto==$version" flask flask-cors
}
cached "moto-$version" bin/moto_server install_moto
exec "$venv/bin/moto_server" -H 127.0.0.1 -p "$port"
