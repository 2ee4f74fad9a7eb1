#!/usr/bin/env bash
# Samba as the controller of the Active Directory domain EXAMPLE.ORG, on the standard ports of 127.0.0.1: run it as root in
# network and mount namespaces of its own. PORT is not used. All users have the password First-password-1: manager is a
# domain administrator, ada is in the group Team and through it in Staff, and app is in no group.
. "$(dirname "$0")/lib.sh"
mount -t tmpfs tmpfs /run
password=First-password-1 config=$dir/etc/smb.conf
mkdir -p "$dir/etc" /run/samba
: >"$config"
samba-tool domain provision -s "$config" --targetdir="$dir" --realm=EXAMPLE.ORG --domain=EXAMPLE --host-name=dc \
  --host-ip=127.0.0.1 --dns-backend=NONE --adminpass=$password --option=interfaces=127.0.0.1 \
  --option='bind interfaces only=yes' --option='vfs objects=dfs_samba4 acl_xattr xattr_tdb' >&2
tool() { samba-tool "$@" -s "$config" >&2; }
for user in manager ada app; do tool user add $user $password; done
for group in Team Staff; do tool group add $group; done
tool group addmembers 'Domain Admins' manager
tool group addmembers Team ada
tool group addmembers Staff Team
exec samba -F --debug-stdout -M single -s "$config" --option='server services=ldap' --option='old password allowed period=0' >&2
