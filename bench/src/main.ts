/** `npm run bench -- NAME [options]`: the macro benchmarks. Each prints a table and writes its figures as JSON. */

import { constants } from "node:os";
import { agentBench } from "./agent.ts";
import { approvalsBench } from "./approvals.ts";
import { archiveCostBench } from "./archive-cost.ts";
import { auditSearchBench } from "./audit-search.ts";
import { backupBench } from "./backup.ts";
import { batchWriteBench } from "./batch-write.ts";
import { budgetsBench } from "./budgets.ts";
import { changeLogBench } from "./change-log.ts";
import { commandStartBench } from "./command-start.ts";
import { companyBench } from "./company.ts";
import { consumersBench } from "./consumers.ts";
import { consumersWaitBench } from "./consumers-wait.ts";
import { cpuBench } from "./cpu.ts";
import { deletionsBench } from "./deletions.ts";
import { deploymentBench } from "./deployment.ts";
import { distanceBench } from "./distance.ts";
import { failoverBench } from "./failover-bench.ts";
import { fleetBench } from "./fleet.ts";
import { importBench } from "./import.ts";
import { kindsBench } from "./kinds.ts";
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
import { moveCostBench } from "./move-cost.ts";
import { UsageError } from "./options.ts";
import { parsersBench } from "./parsers.ts";
import { pluginsBench } from "./plugins.ts";
import { raftBench } from "./raft.ts";
import { referencesBench } from "./references.ts";
import { soakBench } from "./soak.ts";
import { startBench } from "./start.ts";

const BENCHES: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  "archive-cost": archiveCostBench,
  backup: backupBench,
  "batch-write": batchWriteBench,
  agent: agentBench,
  budgets: budgetsBench,
  "change-log": changeLogBench,
  "command-start": commandStartBench,
  company: companyBench,
  consumers: consumersBench,
  "consumers-wait": consumersWaitBench,
  cpu: cpuBench,
  deletions: deletionsBench,
  deployment: deploymentBench,
  distance: distanceBench,
  "audit-search": auditSearchBench,
  import: importBench,
  kinds: kindsBench,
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
  "move-cost": moveCostBench,
  failover: failoverBench,
  fleet: fleetBench,
  parsers: parsersBench,
  plugins: pluginsBench,
  raft: raftBench,
  references: referencesBench,
  soak: soakBench,
  start: startBench,
  approvals: approvalsBench,
};

// An exit runs the handlers that end a benchmark's servers and remove their files. Death by a signal would not.
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, () => process.exit(128 + constants.signals[signal]));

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
