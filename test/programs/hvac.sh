#!/usr/bin/env bash
# hvac.sh FOLDER: installs the source archive of hvac, Vault's client for Python, and what its tests need.
set -- "$1" 0
. "$(dirname "$0")/lib.sh"
version=2.4.0
need ip iproute2
if [ "$(cat "$dir/installed" 2>/dev/null)" = $version ]; then exit; fi
python3 -m venv --clear "$dir/venv"
pip=("$dir/venv/bin/pip" -q --disable-pip-version-check)
# With newer versions of requests, some tests fail in the client, before they reach a server.
"${pip[@]}" install pytest==7.4.4 pytest-timeout==2.4.0 parameterized==0.9.0 requests==2.27.1 requests-mock==1.12.1 \
  Authlib==1.9.12 Flask==3.1.3 Flask-SQLAlchemy==3.1.1 jwcrypto==1.6.4 pyhcl==0.4.5 python-ldap-test==0.3.1 \
  semantic-version==2.10.0 packaging==23.2 setuptools
"${pip[@]}" download --no-deps --no-binary hvac --dest "$dir" hvac==$version
mv "$dir/hvac-$version.tar.gz" "$dir/sources.tar.gz"
echo $version >"$dir/installed"
