#!/usr/bin/env bash
# nginx with TLS. It starts once another program has written FOLDER/tls.crt and FOLDER/tls.key, and reloads on SIGHUP.
# FOLDER/*.servers may have further server blocks.
. "$(dirname "$0")/lib.sh"
PATH=$PATH:/usr/sbin
need nginx nginx-light
cat >"$dir/nginx.conf" <<CONF
daemon off;
pid $dir/nginx.pid;
worker_rlimit_nofile 8192;
events { worker_connections 8192; }
http {
  access_log off;
  client_body_temp_path $dir/body;
  proxy_temp_path $dir/proxy;
  fastcgi_temp_path $dir/fastcgi;
  uwsgi_temp_path $dir/uwsgi;
  scgi_temp_path $dir/scgi;
  ssl_certificate $dir/tls.crt;
  ssl_certificate_key $dir/tls.key;
  ssl_protocols TLSv1.2 TLSv1.3;
  include $dir/*.servers;
  server {
    listen 127.0.0.1:$port ssl;
    location / { return 200 "ok\n"; }
  }
}
CONF
until [ -s "$dir/tls.crt" ] && [ -s "$dir/tls.key" ]; do sleep 0.1; done
exec nginx -e stderr -p "$dir" -c "$dir/nginx.conf"
