#!/usr/bin/env bash
# Valkey on 127.0.0.1:PORT, user default, password $PASSWORD (parts); users made by ACL SETUSER survive ACL SAVE.
. "$(dirname "$0")/lib.sh"
forge valkey-server valkey-server
[ -f "$dir/users.acl" ] || echo "user default on >$password ~* &* +@all" >"$dir/users.acl"
own nobody
become nobody "$bin/valkey-server" --bind 127.0.0.1 --port "$port" --dir "$dir" --aclfile "$dir/users.acl" --save '' --daemonize no
