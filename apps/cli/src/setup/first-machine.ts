/** `strongroom setup` on the machine that founds a cluster. */
import { rmSync } from "node:fs";
import { dirname, isAbsolute } from "node:path";
import { writeFileDurably } from "@strongroom/cluster/node";
import { LocalError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { Steps } from "../output/steps.ts";
import { joinToken, untilVoters } from "./cluster-calls.ts";
import { finishMachine, runFinished } from "./finished-machine.ts";
import { checkHandOver } from "./hand-over.ts";
import { joinLinesText } from "./join-line.ts";
import { hasHadCluster, phaseFile, readPhase, writePhase } from "./layout.ts";
import type { Machine, PlanRows } from "./machine.ts";
import type { SetupHost, SetupPlan } from "./plan.ts";
import { type SetupWishes, setUpCluster } from "./set-up-cluster.ts";

export interface Founding extends Pick<SetupWishes, "amend"> {
  /** The number of nodes, with this one. */
  readonly nodes: number;
  readonly joinTtl: string | undefined;
  /** The `join_file` of each other node, if their servers wait already. */
  readonly joinFiles: readonly string[];
  /** May be a root token, which authorizes a resumed run. */
  readonly token: string | undefined;
  askPlan(hasShares: boolean): Promise<{ readonly plan: SetupPlan; readonly rows: PlanRows }>;
}

export const RESTORING =
  "This machine has begun to restore a backup. Finish that with: strongroom setup -restore=BACKUP";

/** Returns the exit code. Throws `LocalError` before it changes anything if the machine has other data, or has lost its own. */
export async function foundCluster(machine: Machine, founding: Founding): Promise<number> {
  const { terminal, layout } = machine;
  const phase = readPhase(layout);
  const hasData = await machine.holdsData();
  const isKept = hasHadCluster(phase);
  if (phase === "restoring") throw new LocalError(RESTORING);
  if (isKept && !hasData) throw new LocalError(lostDataText(machine));
  if (phase === "rejoining" || (hasData && phase === "joining"))
    throw new LocalError("This machine has begun to join a cluster. Finish that with: strongroom setup -join");
  if (hasData && phase === undefined) throw otherData(machine);
  if (phase === "finished") return runFinished(machine, founding.token, founding.amend);

  const choices = await machine.askChoices({ hasData });
  if (isKept && choices !== undefined && choices.seal?.type !== machine.node.keyService?.type)
    throw new LocalError(
      "The custodians have their shares, so -unseal cannot change any more. Finish the set-up, and then change the seal.",
    );
  const { plan, rows } = await founding.askPlan(isKept);
  if (!hasData) checkHandOver(terminal, plan);
  const folders = foldersOf(plan);
  await machine.confirm(choices, folders, rows);
  const steps = new Steps(terminal);
  await steps.run("Prepare this machine", async () => {
    await machine.install(choices, folders);
    if (hasData) return;
    const guards = machine.foundingGuards();
    // The server may wait for a join token, or an earlier run may have been interrupted while it discarded a node.
    if (phase === "joining" || guards.length > 0 || (phase !== undefined && machine.node.pid === undefined))
      await machine.discard();
    for (const file of guards) rmSync(file, { force: true });
  });
  const host: SetupHost = {
    publicAddress: new URL(machine.node.apiAddress),
    readPhase: async () => (phase === "joining" ? undefined : phase),
    async writePhase(next) {
      writePhase(layout, next);
      // Before its first unseal the node is no member, and would wait for a token after a restart.
      if (next === "finished") machine.guardCluster();
    },
    // The names in a written configuration may be meant for this node alone.
    clusterPlan: { voters: votersOf(machine, founding), tls_names: choices?.altNames ?? [], shared_backups: true },
    connect: async () => ({ ...(await steps.run("Start the server", () => machine.connect())), token: founding.token }),
    discardCluster: () => discardCluster(machine),
    async addMembers(api) {
      await machine.poll("the cluster's CA", async (connection) => (await machine.isOpen(connection)) || undefined);
      const usage = finishMachine(machine, isAbsolute(plan.auditFile) ? [plan.auditFile] : []);
      return `${await addMembers(machine, founding, api)}${usage}`;
    },
    lostDataText: () => lostDataText(machine),
  };
  return setUpCluster(terminal, host, { askPlan: async () => plan, amend: founding.amend });
}

export function otherData({ dataDirectory }: Machine): LocalError {
  return new LocalError(
    `${dataDirectory} has the data of a node that this command has not set up, so nothing was changed. To use this machine anyway, stop its server and move that data away. "strongroom setup -restore=BACKUP" then brings a cluster back.`,
  );
}

/** Nodes of `retry_join` need no line. A list without this node does not tell their number, so the plan then allows any. */
function votersOf({ node: { peers, apiAddress } }: Machine, { nodes }: Founding): number {
  if (nodes > 1 || peers.length === 0) return nodes;
  return peers.length > 1 && peers.includes(apiAddress) ? peers.length : 0;
}

async function addMembers(machine: Machine, { nodes, joinTtl, joinFiles }: Founding, api: ServerApi): Promise<string> {
  if (joinFiles.length > 0) {
    await new Steps(machine.terminal).run(`Join ${joinFiles.length} nodes, and wait until they vote`, async () => {
      for (const file of joinFiles) writeFileDurably(file, `${(await joinToken(api, { open: true })).token}\n`);
      await untilVoters(api, joinFiles.length + 1);
      for (const file of joinFiles) rmSync(file);
    });
    return "";
  }
  return joinLinesText(machine, api, { count: nodes - 1, ttl: joinTtl });
}

async function discardCluster(machine: Machine): Promise<void> {
  await machine.discard().catch((cause: unknown) => {
    if (!(cause instanceof LocalError)) throw cause;
    const advice = "If a container restarts it, remove the container's volumes instead: its cluster is empty.";
    throw new LocalError(`${cause.message} ${advice}`, { cause });
  });
}

function foldersOf({ auditFile, backups }: SetupPlan): readonly string[] {
  return [
    ...(isAbsolute(auditFile) ? [dirname(auditFile)] : []),
    ...(backups !== "configured" && backups["storage_type"] === "local" ? [String(backups["path_prefix"])] : []),
  ];
}

function lostDataText({ dataDirectory, layout }: Machine): string {
  return `This machine has had a cluster, but ${dataDirectory} has no data. Nothing was changed.

- If its disk is not mounted, mount it, and restart the server.
- If other nodes run, remove this one with "strongroom operator raft remove-peer", and run "strongroom setup -join".
- Otherwise restore a backup: strongroom setup -restore=BACKUP
- Only to give the old cluster up, delete ${phaseFile(layout)}.`;
}
