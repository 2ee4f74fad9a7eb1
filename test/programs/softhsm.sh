#!/usr/bin/env bash
# A SoftHSM token in FOLDER, label parts, PIN 1234, with the AES keys unseal and next, and the RSA key rsa. Prints the path of
# the library, and ends: SoftHSM is no server. Use it with SOFTHSM2_CONF=FOLDER/softhsm2.conf. PORT is not used.
. "$(dirname "$0")/lib.sh"
need softhsm2-util softhsm2
need pkcs11-tool opensc
lib=$(ls /usr/lib/softhsm/libsofthsm2.so /usr/lib/*/softhsm/libsofthsm2.so 2>/dev/null | head -1)
mkdir -p "$dir/tokens"
echo "directories.tokendir = $dir/tokens" >"$dir/softhsm2.conf"
export SOFTHSM2_CONF=$dir/softhsm2.conf
softhsm2-util --init-token --free --label parts --pin 1234 --so-pin 1234 >&2
token=(pkcs11-tool --module "$lib" --login --pin 1234 --token-label parts)
for label in unseal next; do "${token[@]}" --keygen --key-type AES:32 --label "$label" >&2; done
"${token[@]}" --keypairgen --key-type rsa:2048 --label rsa --id 0a >&2
echo "$lib"
