#!/usr/bin/env bash
# sshd on 127.0.0.1:PORT for the user that runs it, with files that the caller puts into FOLDER: host and host-cert.pub (the
# key of the host), ca.pub (the CA of users), and as root optionally verify (a program that gets a password on its standard
# input, and accepts it by the exit code 0).
. "$(dirname "$0")/lib.sh"
need sshd openssh-server
sshd=$(command -v sshd)
mkdir -p /run/sshd
cat >"$dir/sshd_config" <<CONF
ListenAddress 127.0.0.1:$port
PidFile none
HostKey $dir/host
HostCertificate $dir/host-cert.pub
TrustedUserCAKeys $dir/ca.pub
AuthorizedKeysFile none
PermitRootLogin yes
PasswordAuthentication no
StrictModes no
CONF
if [ -e "$dir/verify" ]; then
  # PAM finds the rules by the name of the program.
  name=strongroom-test-sshd
  printf '%s\n' "auth required pam_exec.so quiet expose_authtok $dir/verify" 'auth required pam_permit.so' 'account required pam_permit.so' \
    'session required pam_permit.so' >"/etc/pam.d/$name"
  ln -sf "$sshd" "$dir/$name"
  sshd=$dir/$name
  printf 'UsePAM yes\nKbdInteractiveAuthentication yes\n' >>"$dir/sshd_config"
fi
exec "$sshd" -D -e -f "$dir/sshd_config"
