/**
 * The files of each suite. Under `test/` the folder decides. A test beside its source belongs to `npm test` unless it is listed here.
 * Without `TEST_SUITE`, vitest runs any file.
 */
import { globSync } from "node:fs";
import { resolve, sep } from "node:path";
import { needsLinux } from "./needs-linux.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const ALL = ["packages/*/src/**/*.test.ts", "apps/*/src/**/*.test.ts", "packaging/src/*.test.ts", "test/**/*.test.ts"];

/** These start a real service, or call a program that a machine may lack, such as openssl, or wait for real timeouts. */
const WITH_SERVICES = [
  "test/services/**/*.test.ts",
  "packages/**/*openssl.test.ts",
  "apps/kubernetes/src/{cluster/control-plane,external-secrets/pkcs12}.test.ts",
  "packages/api/src/grpc/grpcurl.test.ts",
  "packages/audit/src/consumer/system-devices.test.ts",
  "packages/backup/src/store/{bucket-store,hesitating-bucket}.test.ts",
  "packages/cloud/src/testing/engine-servers.test.ts",
  "packages/cloud/src/tokens/azure-credentials.test.ts",
  "packages/system/src/seal/pgp-keys.test.ts",
  "packages/leaks/src/{search/encoders,sources/zip-entries}.test.ts",
  "packages/network/src/pool.test.ts",
  "packages/seal/src/**/*pgp.test.ts",
  "packages/secrets/src/{aws/aws,aws/new-key,rabbitmq/rabbitmq}.test.ts",
  "packages/secrets/src/database/**/{changed-connection,crash-safety,credentials,driver,postgresql*}.test.ts",
  "packages/secrets/src/pki/zlint.test.ts",
  "packages/secrets/src/{azure,gcp}/crash-safety.test.ts",
  "apps/agent/src/health.test.ts",
];

/**
 * Tests with services that each take half a minute or more, and that `.ci/run` leaves out. None may have the only proof
 * of a promise about data, keys or access. `TEST_SLOW` is `skip` or `only` to run them apart.
 */
export const SLOW: string[] = [
  "access/{approvals,oidc-providers}",
  "audit/signed-audit",
  "clients/{completion,frameworks,libraries/scenarios,terraform}",
  "cluster/{distance,on-call,operator-guides,self-initialization}",
  "console/{access,ceremony,changing-state,cluster,engines,paging,people,plugins}",
  "console/{secrets-in-a-team,setup,sharing,start,written-forms}",
  "delivery/{delivery,rollout,run-on-change}",
  "engines/{acme,links,mongodb-cassandra,rotation,ssh}",
  "kubernetes/{move,sealed-secrets,takeover}",
  "logins/{kerberos,radius}",
  "plugins/{guide,move,openbao-sdk,same-answers}",
  "recovery/{archive,backups,clean-stop,damaged-data,destroy,read-back,reconcile,recover}",
  "seal/{ceremony-crash,namespace-seals,seal-migration,static-key}",
  "transfer/{complete-applications,complete-keys,complete-snapshot,cut-over,from-vault,history,import}",
  "transfer/{rehearsal,terraform,transfer-options}",
].map((names) => `test/services/${names}.test.ts`);

/**
 * The quick tests that `npm test` leaves out: they use whole nodes, the command line, the console or child processes.
 * `TEST_SCENARIOS` is `skip` or `only` to run them apart.
 */
const SCENARIOS = [
  "test/quick/!(linearizability|model|raft|repository|simulation|team)/**/*.test.ts",
  "test/tools/{mutants/detectors,mutants/trial,verify/verify}.test.ts",
  "apps/agent/src/agent.test.ts",
  "apps/cli/src/{commands,run}/**/*.test.ts",
  "apps/cli/src/{input/windows-shells,launcher}.test.ts",
  "apps/server/src/{node,replay,threads,wiring}/**/*.test.ts",
];

const ON_PODS = "test/long/pods/*.test.ts";

/** Returns the quick test files that a system cannot run. */
export function skippedOn(platform: NodeJS.Platform): string[] {
  if (platform === "linux") return [];
  const files = globSync(ALL, { cwd: ROOT, exclude: ["**/node_modules", ...WITH_SERVICES, ON_PODS] });
  return files.map((file) => file.replaceAll(sep, "/")).filter((file) => needsLinux(ROOT, file));
}

/** Returns the patterns of the files of a suite. */
export function filesOf(suite: string | undefined): { include: string[]; exclude: string[] } {
  if (suite === "pods") return { include: [ON_PODS], exclude: [] };
  if (suite === "quick") return quickFiles(process.env["TEST_SCENARIOS"]);
  if (suite !== "services") return { include: ALL, exclude: [] };
  const slow = process.env["TEST_SLOW"];
  return { include: slow === "only" ? SLOW : WITH_SERVICES, exclude: slow === "skip" ? SLOW : [] };
}

function quickFiles(scenarios: string | undefined): { include: string[]; exclude: string[] } {
  const exclude = [...WITH_SERVICES, ON_PODS, ...skippedOn(process.platform)];
  if (scenarios === "only") return { include: SCENARIOS, exclude };
  return { include: ALL, exclude: scenarios === "skip" ? [...exclude, ...SCENARIOS] : exclude };
}
