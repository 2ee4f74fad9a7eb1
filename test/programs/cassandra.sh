#!/usr/bin/env bash
# Cassandra on 127.0.0.1:PORT, user cassandra, password cassandra. It also takes TLS if FOLDER/tls.crt and tls.key exist.
# FOLDER/storage-port names a second free port. The settings trade speed at work for a cheap start.
. "$(dirname "$0")/lib.sh"
# Cassandra 5.0 installs a security manager, which Java refuses from version 24 on.
java=/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)/bin/java
need "$java" openjdk-17-jre-headless
jars=$("$(dirname "$0")/cassandra-jars.sh")
storage_port=$(cat "$dir/storage-port")

cat >"$dir/settings.yaml" <<YAML
authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
# Passwords are cached as on a real server, only for a shorter time.
credentials_validity: 500ms
permissions_validity: 0ms
roles_validity: 0ms

listen_address: 127.0.0.1
rpc_address: 127.0.0.1
native_transport_port: $port
storage_port: $storage_port
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: 127.0.0.1:$storage_port
endpoint_snitch: SimpleSnitch
partitioner: Murmur3Partitioner
num_tokens: 1

commitlog_sync: periodic
commitlog_sync_period: 1h
auto_snapshot: false
key_cache_size: 0MiB
counter_cache_size: 0MiB
read_request_timeout: 30s
write_request_timeout: 30s
YAML
if [ -f "$dir/tls.crt" ]; then
  cat "$dir/tls.key" "$dir/tls.crt" >"$dir/tls.pem"
  cat >>"$dir/settings.yaml" <<YAML
client_encryption_options:
  enabled: true
  optional: true
  keystore: $dir/tls.pem
  ssl_context_factory:
    class_name: org.apache.cassandra.security.PEMBasedSslContextFactory
YAML
fi
cat >"$dir/log.xml" <<'XML'
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%message%n</pattern></encoder>
  </appender>
  <root level="ERROR"><appender-ref ref="console"/></root>
</configuration>
XML

options=(-Xms384m -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData)
# Cassandra reaches into these parts of the JDK.
for part in java.base/{java.{io,lang,lang.reflect,math,net,nio,util,util.concurrent,util.concurrent.atomic},sun.nio.ch} \
  java.base/jdk.internal.{loader,math,misc,module,ref,reflect} java.rmi/sun.rmi.{registry,server} \
  jdk.management/com.sun.management.internal; do
  options+=("--add-opens=$part=ALL-UNNAMED")
done
for property in "config=file://$dir/settings.yaml" "storagedir=$dir" auth_bcrypt_gensalt_log2_rounds=4 \
  superuser_setup_delay_ms=0 ring_delay_ms=0 skip_wait_for_gossip_to_settle=0 test.flush_local_schema_changes=false \
  role_password_update_min_interval_in_ms=1000 shutdown_announce_in_ms=0; do
  options+=("-Dcassandra.$property")
done
own nobody
become nobody "$java" "${options[@]}" -Djdk.attach.allowAttachSelf=true -Dorg.apache.cassandra.disable_mbean_registration=true \
  -Dlogback.configurationFile="$dir/log.xml" -classpath "$jars/*" org.apache.cassandra.service.CassandraDaemon
