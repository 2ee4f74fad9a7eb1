#!/usr/bin/env bash
# RabbitMQ: management API on 127.0.0.1:PORT, AMQP on PORT+1, Erlang's distribution on PORT+2 and 3; user guest, password guest.
# This shell stops the server and Erlang's port mapper, which would stay.
. "$(dirname "$0")/lib.sh"
need rabbitmq-server rabbitmq-server
cat >"$dir/rabbitmq.conf" <<CONF
listeners.tcp.default = 127.0.0.1:$((port + 1))
management.tcp.ip = 127.0.0.1
management.tcp.port = $port
CONF
echo '[rabbitmq_management].' >"$dir/plugins"
own rabbitmq
export RABBITMQ_NODENAME="parts$port@localhost" RABBITMQ_MNESIA_BASE="$dir/mnesia" RABBITMQ_LOG_BASE="$dir/log" \
  RABBITMQ_CONFIG_FILE="$dir/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$dir/plugins" RABBITMQ_PID_FILE="$dir/pid" \
  RABBITMQ_DIST_PORT=$((port + 2)) ERL_EPMD_PORT=$((port + 3)) ERL_EPMD_ADDRESS=127.0.0.1 \
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
stop() {
  kill "$server"
  wait "$server" || true
  epmd -kill >&2
  exit
}
trap stop TERM
(become rabbitmq /usr/lib/rabbitmq/bin/rabbitmq-server) &
server=$!
wait "$server"
