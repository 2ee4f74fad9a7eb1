/** `npm run bench -- NAME [options]`: the macro benchmarks. Each prints a table and writes its figures as JSON. */

import { agentBench } from "./agent.ts";
import { approvalsBench } from "./approvals.ts";
import { auditBench } from "./audit-bench.ts";
import { auditSearchBench } from "./audit-search.ts";
import { auditSigningBench } from "./audit-signing.ts";
import { backupBench } from "./backup.ts";
import { batchWriteBench } from "./batch-write.ts";
import { budgetsBench } from "./budgets.ts";
import { clientBench } from "./client-bench.ts";
import { clusterBench } from "./cluster.ts";
import { commandBench } from "./command-bench.ts";
import { consoleBench } from "./console.ts";
import { consumersBench } from "./consumers.ts";
import { consumersWaitBench } from "./consumers-wait.ts";
import { cpuBench } from "./cpu.ts";
import { distanceBench } from "./distance.ts";
import { failoverBench } from "./failover-bench.ts";
import { fleetBench } from "./fleet.ts";
import { identityBench } from "./identity.ts";
import { importBench } from "./import.ts";
import { kubernetesBench } from "./kubernetes.ts";
import { kubernetesCheckBench } from "./kubernetes-check.ts";
import { leakFormsBench } from "./leak-forms.ts";
import { leaksBench } from "./leaks.ts";
import { leasesBench } from "./leases.ts";
import { librariesBench } from "./libraries.ts";
import { loginTimingBench } from "./login-timing.ts";
import { maskBench } from "./mask.ts";
import { memoryBench } from "./memory.ts";
import { moveBench } from "./move.ts";
import { namespacesBench } from "./namespaces.ts";
import { oneCoreBench } from "./one-core.ts";
import { UsageError } from "./options.ts";
import { parsersBench } from "./parsers.ts";
import { pkiBench } from "./pki.ts";
import { policyBench } from "./policy-bench.ts";
import { raftBench } from "./raft.ts";
import { referencesBench } from "./references.ts";
import { soakBench } from "./soak.ts";
import { tenantsBench } from "./tenants.ts";
import { transitBench } from "./transit.ts";
import { vaultBench } from "./vault.ts";
import { watchBench } from "./watch.ts";
import { whoCanBench } from "./who-can.ts";

const BENCHES: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  backup: backupBench,
  "batch-write": batchWriteBench,
  agent: agentBench,
  budgets: budgetsBench,
  client: clientBench,
  cluster: clusterBench,
  command: commandBench,
  console: consoleBench,
  consumers: consumersBench,
  "consumers-wait": consumersWaitBench,
  cpu: cpuBench,
  distance: distanceBench,
  audit: auditBench,
  "audit-search": auditSearchBench,
  "audit-signing": auditSigningBench,
  identity: identityBench,
  import: importBench,
  kubernetes: kubernetesBench,
  "kubernetes-check": kubernetesCheckBench,
  "leak-forms": leakFormsBench,
  leaks: leaksBench,
  leases: leasesBench,
  libraries: librariesBench,
  "login-timing": loginTimingBench,
  mask: maskBench,
  memory: memoryBench,
  move: moveBench,
  namespaces: namespacesBench,
  "one-core": oneCoreBench,
  failover: failoverBench,
  fleet: fleetBench,
  parsers: parsersBench,
  pki: pkiBench,
  policy: policyBench,
  raft: raftBench,
  references: referencesBench,
  soak: soakBench,
  tenants: tenantsBench,
  transit: transitBench,
  vault: vaultBench,
  watch: watchBench,
  approvals: approvalsBench,
  "who-can": whoCanBench,
};

const [name = "", ...args] = process.argv.slice(2);
const bench = BENCHES[name];
if (bench === undefined) {
  process.stderr.write(`Usage: npm run bench -- ${Object.keys(BENCHES).join("|")} [options | --help]\n`);
  process.exitCode = 1;
} else {
  await bench(args).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    (error.exitCode === 0 ? process.stdout : process.stderr).write(`${error.message}\n`);
    process.exitCode = error.exitCode;
  });
}
