#!/usr/bin/env bash
# Installs OpenTofu and its Vault provider. Prints the path of the command, and then the folder of the provider.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge tofu opentofu terraform-provider-vault
echo "$bin/tofu"
dirname "$(find "$bin/../plugins" -name 'terraform-provider-vault_*' | head -n 1)"
