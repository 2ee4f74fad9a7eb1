#!/usr/bin/env bash
# Installs the programs that are not Debian's, before the tests: building one with Go can take longer than a test may.
# If it fails, the test that needs the program tries again and reports the error.
services=$(dirname "$0")
set -- . 0
. "$services/lib.sh"
forge kube-apiserver kubernetes-server
forge mongod mongodb
forge mysqld mysql-server
forge weed seaweedfs
for script in cassandra-jars etcdctl grpcurl helm kubectl openbao opentofu osv-scanner plugins sops zlint python; do "$services/$script.sh"; done
# Only the slow files of test/tools/vitest/suites.ts use these.
if [ "${TEST_SLOW:-}" != skip ]; then
  for script in kubeseal django spring-jars; do "$services/$script.sh"; done
fi
for version in 2.0.1 1.21.4; do "$services/vault.sh" $version; done
# Fills Go's build cache for the tests of the Go library.
"$services/go-race.sh" -C "$services/../../packages/client-go" vet ./...
"$services/go-race.sh" -C "$services/../../packages/client-go" build ./...
