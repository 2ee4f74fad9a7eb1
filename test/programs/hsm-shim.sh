#!/usr/bin/env bash
# Compiles test/services/key-services/hsm-shim.c into FOLDER, prints the path of the library, and ends. PORT is not used.
source_file=$(realpath "$(dirname "$0")/../services/key-services/hsm-shim.c")
. "$(dirname "$0")/lib.sh"
need gcc gcc libc6-dev
gcc -shared -fPIC -o "$dir/hsm-shim.so" "$source_file" -ldl
echo "$dir/hsm-shim.so"
