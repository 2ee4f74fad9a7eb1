/** `strongroom setup -restore`: makes the first machine of a new cluster from a backup. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeFileDurably } from "@strongroom/cluster/node";
import { LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { Steps } from "../output/steps.ts";
import { adoptArchive } from "./archive-copy.ts";
import { askShares, generateRootToken, requireShare } from "./authority.ts";
import { patiently, readClusterPlan, sealStateOf, write, writeClusterPlan } from "./cluster-calls.ts";
import { finishMachine } from "./finished-machine.ts";
import { joinLinesText, needsOf, scheduleFolders } from "./join-line.ts";
import { readPhase, writePhase } from "./layout.ts";
import type { Machine } from "./machine.ts";
import type { NodeChoices } from "./node-config.ts";
import { DEFAULT_NODES } from "./plan.ts";
import { finalConditions, reportConditions } from "./set-up-cluster.ts";

/** A state whose checksums are valid. Disposing of it removes the files of a replay. */
export interface Backup extends AsyncDisposable {
  readonly name: string;
  /** The folder of this machine that the operator has named. Undefined for a file or a bucket. */
  readonly folder: string | undefined;
  /** The restored moment. */
  readonly time: string;
  /** Identifies the state. */
  readonly sha256: string;
  /** The type of the key service that opens it. Undefined if custodians do. */
  readonly keyService: string | undefined;
  readonly threshold: number;
  restore(): Promise<unknown>;
}

interface Restoring {
  readonly readBackup: (dataDirectory: string) => Promise<Backup>;
  /** Undefined for the number in the backup's plan. */
  readonly nodes: number | undefined;
  readonly joinTtl: string | undefined;
  /** May be an administrator's, which saves the custodians of a cluster with a key service their shares. */
  readonly token: string | undefined;
}

interface Fitting extends Restoring {
  readonly choices: NodeChoices | undefined;
  readonly connect: () => Promise<Connection>;
  readonly source: Backup["folder"];
}

const RETRIES = 5;

/** Restores, or resumes. Returns the exit code. Throws `LocalError` before it changes anything if the machine has other data. */
export async function restoreMachine(machine: Machine, restoring: Restoring): Promise<number> {
  const { terminal, layout, dataDirectory } = machine;
  const hasData = await machine.holdsData();
  const refusal = (what: string): LocalError =>
    new LocalError(
      `${dataDirectory} has ${what}, so nothing was changed. To restore here anyway, stop the server and move that data away.`,
    );
  if (hasData && readPhase(layout) !== "restoring") throw refusal("the data of a node");
  await using backup = await restoring.readBackup(dataDirectory);
  const hashFile = join(layout.config, "setup-backup");
  if (hasData && !(existsSync(hashFile) && readFileSync(hashFile, "utf8") === backup.sha256))
    throw refusal("another backup, from an interrupted run");
  const seal = backup.keyService === undefined ? undefined : { type: backup.keyService, settings: {} };
  const choices = await machine.askChoices({ hasData, cluster: { seal } });
  await machine.confirm(
    choices,
    [],
    [
      ["Restores", `${backup.name} of ${backup.time}, on hold`],
      ["Old nodes", "must stay off, or two clusters serve different data"],
    ],
  );

  const steps = new Steps(terminal);
  await steps.run("Prepare this machine", async () => {
    // The cluster probably writes its next backups to the same folder.
    machine.service.owner([dirname(backup.name.replace(/^file:\/\//, ""))]);
    await machine.install(choices, []);
    writeFileDurably(hashFile, backup.sha256);
    writePhase(layout, "restoring");
    rmSync(machine.forbidFounding(), { force: true });
    if (!hasData) await machine.discard();
  });
  if (!hasData) await steps.run("Restore the backup", () => backup.restore());
  await backup[Symbol.asyncDispose]();
  const node = new RestoredNode(machine, backup);
  const token = await node.authorize(restoring.token);
  const connect = async (): Promise<Connection> => ({ ...(await node.open()), token });
  const revoke = async (): Promise<void> => {
    if (token === restoring.token) return;
    await new ServerApi(await connect()).call({ method: "POST", path: "auth/token/revoke-self" }, [403]);
  };
  const fitting = { ...restoring, choices, connect, source: backup.folder };
  const text = await fitToCluster(machine, fitting).catch(async (error: unknown) => {
    await revoke().catch(() => undefined);
    throw error;
  });
  const report = await finalConditions(await connect());
  await revoke();
  await terminal.outBytes(Buffer.from(`${text}\nUsers log in as they did at the restored moment, ${backup.time}.\n`));
  writePhase(layout, "finished");
  rmSync(hashFile);
  return reportConditions(terminal, report);
}

/** Only the unsealed cluster knows its folders and names, so the server may have to start again. Returns text for the operator. */
async function fitToCluster(machine: Machine, { choices, connect, source, nodes, joinTtl }: Fitting): Promise<string> {
  const needs = await needsOf(new ServerApi(await connect()));
  const altNames = [...new Set([...(choices?.altNames ?? []), ...needs.altNames])];
  machine.checkFolders(choices, needs.folders);
  await new Steps(machine.terminal).run("Give this machine the cluster's folders and names", () =>
    machine.install(choices && { ...choices, altNames }, needs.folders),
  );
  const api = new ServerApi(await connect());
  if (source !== undefined) await adoptArchive(machine, source, await scheduleFolders(api));
  const plan = await readClusterPlan(api);
  const voters = nodes ?? (plan.voters || DEFAULT_NODES);
  await writeClusterPlan(api, { voters, tls_names: altNames, shared_backups: plan.shared_backups ?? true });
  const usage = finishMachine(machine, needs.auditFiles);
  return `${await joinLinesText(machine, api, { count: voters - 1, ttl: joinTtl })}${usage}`;
}

/** Asks for the shares at most once. */
class RestoredNode {
  readonly #machine: Machine;
  readonly #backup: Backup;
  #shares: readonly string[] | undefined;

  constructor(machine: Machine, backup: Backup) {
    this.#machine = machine;
    this.#backup = backup;
  }

  /** Starts and unseals the server, as far as that is needed. Its CA changes with its first unseal. */
  async open(): Promise<Connection> {
    const machine = this.#machine;
    const unseal = (key: string) =>
      machine.poll("the node to take a share", (connection) => write(new ServerApi(connection), "sys/unseal", { key }));
    await machine.connect();
    const state = await machine.poll("the node's state", (connection) => sealStateOf(new ServerApi(connection)));
    if (state.sealed && !state.hasKeyService) await this.#askShares(unseal);
    return machine.poll("the node to be unsealed", async (connection) => {
      if (await machine.isOpen(connection)) return { ...connection, retries: RETRIES };
      const { sealed, problem } = await sealStateOf(new ServerApi(connection));
      if (sealed && problem !== undefined) throw new RemoteError(problem, 503);
      if (sealed && !state.hasKeyService) for (const key of this.#shares ?? []) await unseal(key);
      return undefined;
    });
  }

  /** Returns a new root token, or `token` if no shares were needed so far and it may admit nodes. */
  async authorize(token: string | undefined): Promise<string> {
    const connection = await this.open();
    if (this.#shares === undefined && token !== undefined && (await mayAdmit({ ...connection, token }))) return token;
    const api = new ServerApi(connection);
    return generateRootToken(api, await this.#askShares((share) => requireShare(api, share)));
  }

  async #askShares(check: (share: string) => Promise<unknown>): Promise<readonly string[]> {
    const { threshold, time } = this.#backup;
    if (threshold === 0)
      throw new LocalError("The cluster has no recovery keys. Log in as an administrator, and run this command again.");
    const reason = `The restore needs the custodians of ${time}.`;
    this.#shares ??= await askShares(this.#machine.terminal, { threshold, reason }, check);
    return this.#shares;
  }
}

async function mayAdmit(connection: Connection): Promise<boolean> {
  const body = JSON.stringify({ paths: ["sys/storage/raft/join-token"] });
  const { json } = await patiently("the node to serve", () =>
    new ServerApi(connection).call({ method: "POST", path: "sys/capabilities-self", body }, [403]),
  );
  const capabilities = (json?.data?.["capabilities"] ?? []) as readonly string[];
  return capabilities.includes("sudo") || capabilities.includes("root");
}
