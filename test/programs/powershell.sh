#!/usr/bin/env bash
# Installs PowerShell for Linux, and prints its path.
set -- . 0
. "$(dirname "$0")/lib.sh"
forge pwsh powershell
echo "$bin/pwsh"
