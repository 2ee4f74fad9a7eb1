/** `strongroom setup` on the machine that founds a cluster. */
import { X509Certificate } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { writeFileDurably } from "@strongroom/cluster/node";
import { LocalError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { Steps } from "../output/steps.ts";
import { joinToken, untilVoters } from "./cluster-calls.ts";
import { checkHandOver } from "./hand-over.ts";
import { createJoinLine } from "./join-line.ts";
import { hasHadCluster, phaseFile, readPhase, writePhase } from "./layout.ts";
import type { Machine, PlanRows } from "./machine.ts";
import { JOIN_CONFIG_FILE, originOfConfig } from "./node-config.ts";
import { publicSeal } from "./node-questions.ts";
import type { SetupHost, SetupPlan } from "./plan.ts";
import { reportFinished, type SetupWishes, setUpCluster } from "./set-up-cluster.ts";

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

/** Returns the exit code. Throws `LocalError` before it changes anything if the machine has other data, or has lost its own. */
export async function foundCluster(machine: Machine, founding: Founding): Promise<number> {
  const { terminal, layout } = machine;
  const phase = readPhase(layout);
  const hasData = await machine.holdsData();
  const isKept = hasHadCluster(phase);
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
    // An earlier run may have been interrupted while it discarded a node, or may have tried to join.
    if (!hasData && phase !== undefined && (phase === "joining" || machine.node.pid === undefined))
      await machine.discard();
    rmSync(join(layout.config, JOIN_CONFIG_FILE), { force: true });
  });
  const host: SetupHost = {
    publicAddress: new URL(machine.node.apiAddress),
    readPhase: async () => (phase === "joining" ? undefined : phase),
    writePhase: async (next) => writePhase(layout, next),
    connect: async () => ({ ...(await steps.run("Start the server", () => machine.connect())), token: founding.token }),
    discardCluster: () => discardCluster(machine),
    addMembers: async (api) => `${await addMembers(machine, founding, api)}${usageText(machine)}`,
    lostDataText: () => lostDataText(machine),
  };
  return setUpCluster(terminal, host, { askPlan: async () => plan, amend: founding.amend });
}

/** Starts the server of a machine that is set up, unless it runs, and reports its conditions. */
export async function runFinished(
  machine: Machine,
  token: string | undefined,
  amend?: SetupWishes["amend"],
): Promise<number> {
  const { terminal, layout } = machine;
  if (originOfConfig(layout) !== "written" && machine.isChangedBy(await machine.askChoices({ hasData: true })))
    throw new LocalError(
      `This machine is set up already. To change its settings, edit ${layout.config} and restart the server.`,
    );
  const connection = await machine.connect();
  terminal.out(`This machine is set up already.\n${usageText(machine)}`);
  return reportFinished(terminal, { ...connection, token }, amend);
}

export function otherData({ dataDirectory }: Machine): LocalError {
  return new LocalError(
    `${dataDirectory} has the data of a node that this command has not set up, so nothing was changed.`,
  );
}

/** Says how clients reach the node, and how its server is run. */
export function usageText(machine: Machine): string {
  const { apiAddress, caFile } = machine.node;
  const fingerprint =
    caFile && new X509Certificate(readFileSync(caFile)).fingerprint256.replaceAll(":", "").toLowerCase();
  const trust = caFile
    ? `  export STRONGROOM_CA_FINGERPRINT=${fingerprint}\n\nOther clients and browsers need a copy of ${caFile}.`
    : "";
  const advice = machine.service.pid() === undefined ? "" : `${machine.service.advice}\n`;
  return `\nThe console is at ${apiAddress}/ui/. The command line needs:\n\n  export VAULT_ADDR=${apiAddress}\n${trust}\n${advice}`;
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
  const { keyService } = machine.node;
  const made = [];
  for (let node = 1; node < nodes; node++)
    made.push(await createJoinLine(api, { ttl: joinTtl, seal: keyService && publicSeal(keyService) }));
  if (made[0] === undefined) return "";
  return `
On each other machine, run "strongroom setup -join", and paste one of these lines. Each admits and unseals one node until
${made[0].expiration}, so guard it like the shares. An administrator gets more with "strongroom setup join-line".

${made
  .map(({ line }) => `  ${line}\n\n`)
  .join("")
  .trimEnd()}
`;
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
    ...(backups["storage_type"] === "local" ? [String(backups["path_prefix"])] : []),
  ];
}

function lostDataText({ dataDirectory, layout }: Machine): string {
  return `This machine has had a cluster, but ${dataDirectory} has no data. Nothing was changed.

- If its disk is not mounted, mount it.
- If other nodes run, remove this one with "strongroom operator raft remove-peer", and run "strongroom setup -join".
- Otherwise restore a backup: strongroom operator raft snapshot restore -data-dir=${dataDirectory} BACKUP
- Only to give the old cluster up, delete ${phaseFile(layout)}.`;
}
