#!/usr/bin/env bash
# MIT Kerberos on 127.0.0.1:PORT (TCP) with the empty realms EXAMPLE.ORG and PARTNER.ORG. Clients and kadmin.local need
# KRB5_CONFIG and KRB5_KDC_PROFILE set to FOLDER/krb5.conf.
. "$(dirname "$0")/lib.sh"
need kadmin.local krb5-kdc krb5-admin-server krb5-user
need curl curl
export KRB5_CONFIG=$dir/krb5.conf KRB5_KDC_PROFILE=$dir/krb5.conf
cat >"$KRB5_CONFIG" <<CONF
[libdefaults]
  default_realm = EXAMPLE.ORG
  dns_lookup_kdc = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  udp_preference_limit = 1
[domain_realm]
  localhost = EXAMPLE.ORG
[kdcdefaults]
  kdc_listen = ""
  kdc_tcp_listen = 127.0.0.1:$port
[logging]
  kdc = STDERR
[realms]
CONF
for realm in EXAMPLE.ORG PARTNER.ORG; do
  cat >>"$KRB5_CONFIG" <<CONF
  $realm = {
    kdc = 127.0.0.1:$port
    database_name = $dir/$realm
    key_stash_file = $dir/$realm.stash
    max_life = 1h
  }
CONF
  kdb5_util -r $realm -P "$password" create -s >&2
done
exec krb5kdc -n -r EXAMPLE.ORG -r PARTNER.ORG
