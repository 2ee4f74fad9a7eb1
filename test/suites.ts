/**
 * The two halves of the tests. `npm test` needs nothing but Node, git and a shell. `npm run test:services` has the files
 * below, and installs what they need. `npm run check:pods` has those that need a kubelet. Without `TEST_SUITE`, vitest runs any file.
 */

const ALL = ["packages/*/src/**/*.test.ts", "apps/*/src/**/*.test.ts", "packaging/src/*.test.ts", "test/**/*.test.ts"];

/** These start a real service, or call a program that a machine may lack, such as openssl, or wait for real timeouts. */
const WITH_SERVICES = [
  "{packages,test}/**/*openssl.test.ts",
  "apps/kubernetes/src/{cluster/control-plane,external-secrets/pkcs12}.test.ts",
  "packages/api/src/grpc/grpcurl.test.ts",
  "packages/audit/src/consumer/system-devices.test.ts",
  "packages/backup/src/store/{bucket-store,hesitating-bucket}.test.ts",
  "packages/cloud/src/testing/engine-servers.test.ts",
  "packages/cloud/src/tokens/azure-credentials.test.ts",
  "packages/system/src/rekey/pgp-keys.test.ts",
  "packages/leaks/src/{search/encoders,sources/zip-entries}.test.ts",
  "packages/network/src/pool.test.ts",
  "packages/seal/src/**/*pgp.test.ts",
  "packages/secrets/src/{aws/aws,rabbitmq/rabbitmq}.test.ts",
  "packages/secrets/src/database/**/{changed-connection,crash-safety,credentials,driver,postgresql*}.test.ts",
  "packages/secrets/src/pki/zlint.test.ts",
  "test/conformance/{seal,seal/*,vault/fields}.test.ts",
  "test/{advisories,console,difference,engines/directory}/*.test.ts",
  "test/logins/{kerberos,ldap,provider-sdks,radius}.test.ts",
  "test/services/{lib,vault}.test.ts",
  "test/{docs,metrics}.test.ts",
];

/** These run agents, or clusters of processes or of simulated nodes, through faults, for minutes in all. */
const LONG = [
  "apps/agent/src/health.test.ts",
  "packages/secrets/src/{azure,gcp}/crash-safety.test.ts",
  "test/e2e/**/*.test.ts",
  "test/guarantees/{audit,certificates,full-disk,init,process}.test.ts",
  "test/simulation/{campaign,replica-simulation}.test.ts",
];

const ON_PODS = "test/pods/*.test.ts";

/** Returns the patterns of the files of a suite. */
export function filesOf(suite: string | undefined): { include: string[]; exclude: string[] } {
  const services = [...WITH_SERVICES, ...LONG];
  if (suite === "pods") return { include: [ON_PODS], exclude: [] };
  return { include: suite === "services" ? services : ALL, exclude: suite === "quick" ? [...services, ON_PODS] : [] };
}
