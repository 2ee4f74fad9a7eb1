#!/usr/bin/env bash
# Oracle's MySQL on 127.0.0.1:PORT, user root, password $PASSWORD (parts). TLS if FOLDER/tls.crt and tls.key exist.
. "$(dirname "$0")/lib.sh"
forge mysqld mysql-server
if [ ! -d "$dir/data" ]; then
  own nobody
  as nobody "$bin/mysqld" --no-defaults --initialize-insecure --datadir="$dir/data" >"$dir/install.log" 2>&1
  printf "ALTER USER root@localhost IDENTIFIED BY '%s'; CREATE USER root@'127.0.0.1' IDENTIFIED BY '%s'; GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;\n" \
    "$password" "$password" | sed 's/; /;\n/g' >"$dir/init.sql"
  set -- --init-file="$dir/init.sql"
else
  set --
fi
if [ -f "$dir/tls.crt" ]; then set -- "$@" --ssl-cert="$dir/tls.crt" --ssl-key="$dir/tls.key"; fi
own nobody
become nobody "$bin/mysqld" --no-defaults --datadir="$dir/data" --port="$port" --bind-address=127.0.0.1 --socket="$dir/socket" \
  --pid-file="$dir/pid" --mysqlx=OFF --skip-name-resolve --innodb-flush-log-at-trx-commit=0 --skip-log-bin "$@"
