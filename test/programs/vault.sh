#!/usr/bin/env bash
# vault.sh VERSION: installs HashiCorp Vault and prints the path of the command.
# Run that command only through loopback-only.ts, as `peerCommand` does: even `vault version` calls the metadata servers of
# clouds. Vault is under the Business Source License, so none of its files or texts may enter this project.
version=${1:?usage: vault.sh VERSION}
set -- . 0
. "$(dirname "$0")/lib.sh"
forge vault "vault=$version"
echo "$bin/vault"
