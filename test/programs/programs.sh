#!/usr/bin/env bash
# Installs the programs that tests call by name. Each service is installed by its own script, when a test first starts it.
set -- . 0
. "$(dirname "$0")/lib.sh"
need openssl openssl
need gpg gnupg
need gcc gcc libc6-dev
need curl curl
need chromium-headless-shell chromium-headless-shell
need ssh-keygen openssh-client
need git-filter-repo git git-filter-repo
need zip zip
need ip iproute2
need logger bsdutils
