#!/bin/sh
# root.sh BUNDLE DIRECTORY: creates the root file system of the container image in DIRECTORY. It has the bundle, Node, the
# libraries that Node loads, and no shell. Runs on Debian with Node in the PATH.
set -eu
bundle=$1
root=$2
node=$(readlink -f "$(command -v node)")

install -d "$root/etc" "$root/opt/strongroom" "$root/usr/local/bin" "$root/var/lib/dpkg/status.d"
install -d -m 1777 "$root/tmp"
cp -R "$bundle/lib" "$bundle/LICENSE" "$bundle/NOTICE" "$root/opt/strongroom/"
echo '{ "type": "module" }' >"$root/opt/strongroom/package.json"
cp "$node" "$root/usr/local/bin/node"

libraries=$(ldd "$node" | grep -o '/[^ ]*')
# The image has no cache of the loader, which then finds only the libraries in the system's own folder.
system=$(dirname "$(echo "$libraries" | grep '/libc\.so')")
for library in $libraries; do
  case $library in
    */ld-*) install -D "$library" "$root$library" ;;
    *) install -D "$library" "$root$system/${library##*/}" ;;
  esac
  # Scanners for vulnerabilities read from here which packages the files belong to.
  package=$(dpkg -S "*/${library##*/}" | head -n 1 | cut -d : -f 1)
  dpkg-query -s "$package" >"$root/var/lib/dpkg/status.d/$package"
done
cp /etc/os-release "$root/etc/os-release"

# The programs of plugins go here. They do not know the authorities that are built into Node, and look for this file.
install -d "$root/usr/local/libexec/strongroom" "$root/etc/ssl/certs"
"$node" -p 'tls.rootCertificates.join("\n")' >"$root/etc/ssl/certs/ca-certificates.crt"

# The command starts without a shell or env.
command=$root/opt/strongroom/lib/bin/strongroom.js
sed -i '1s|.*|#!/usr/local/bin/node --|' "$command"
chmod 755 "$command"
ln -s /opt/strongroom/lib/bin/strongroom.js "$root/usr/local/bin/strongroom"

echo 'strongroom:x:10001:10001::/tmp:/sbin/nologin' >"$root/etc/passwd"
echo 'strongroom:x:10001:' >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
