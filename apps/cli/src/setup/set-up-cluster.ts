/**
 * The steps from a running node to a cluster that is fit for production, for `setup` and `kubernetes init`. Each looks at the
 * state and does what is missing, so a second run resumes.
 */
import { type ConditionReport, shellQuoted, sleep, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { EXIT, LocalError } from "../errors.ts";
import { conditionsOf } from "../http/conditions.ts";
import { type Connection, refuseUnverified } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { conditionsText } from "../output/conditions.ts";
import { Steps } from "../output/steps.ts";
import { EXIT_INCOMPLETE } from "../output/verdict.ts";
import { createAdministrator } from "./administrator.ts";
import { regainAuthority, revokeRootTokens, untilUnsealed } from "./authority.ts";
import {
  initialize,
  mountKv,
  sealStateOf,
  unsealWith,
  untilServing,
  write,
  writeClusterPlan,
} from "./cluster-calls.ts";
import { checkHandOver, handOver, warnOfFile } from "./hand-over.ts";
import type { SetupHost, SetupPlan } from "./plan.ts";
import { enableAudit, SCHEDULE, scheduleBackups, takeConfiguredBackup } from "./safeguards.ts";

const CONDITION_ATTEMPTS = 20;
const FIRST_CHECK_ATTEMPTS = 5;
const CONDITION_PAUSE_MS = 1000;

interface Run {
  readonly terminal: Terminal;
  readonly steps: Steps;
  readonly host: SetupHost;
  readonly plan: SetupPlan;
}

/** What the operator has asked for. */
export interface SetupWishes {
  /** Is called at most once, and only if a step is missing. */
  readonly askPlan: () => Promise<SetupPlan>;
  /** Is called instead if the cluster is set up already. Returns false if the first backup has failed. */
  readonly amend: (connection: Connection) => Promise<boolean>;
}

const RETRIES = 5;

/**
 * Sets the cluster up, or resumes. Returns the exit code: 3 if a critical condition is open or the first backup has failed.
 * Throws `LocalError` for a cluster that the host has not begun, and for lost data.
 */
export async function setUpCluster(
  terminal: Terminal,
  host: SetupHost,
  { askPlan, amend }: SetupWishes,
): Promise<number> {
  const phase = await host.readPhase();
  // A node that has just started or was just unsealed may refuse a request once.
  const connect = async (): Promise<Connection> => ({ retries: RETRIES, ...(await host.connect()) });
  let connection = await connect();
  refuseUnverified(connection);
  const { initialized } = await sealStateOf(anonymous(connection));
  if (!initialized && phase !== undefined && phase !== "begun") throw new LocalError(host.lostDataText());
  if (initialized && phase === undefined) {
    throw new LocalError(
      "This node belongs to a cluster that this command has not begun, so nothing was changed. `strongroom status` shows its state.",
    );
  }
  if (phase === "finished") {
    terminal.out("The cluster is set up already.\n");
    return reportFinished(terminal, connection, amend);
  }
  const run: Run = { terminal, steps: new Steps(terminal), host, plan: await askPlan() };
  if (initialized && !(phase === "begun" && (await isUnused(connection, host)))) {
    const token = await regainAuthority(terminal, connection);
    await host.writePhase("handed-over");
    return finish(run, { ...connection, token });
  }
  checkHandOver(terminal, run.plan);
  if (initialized) {
    await run.steps.run("Discard the empty cluster of the interrupted run", () => host.discardCluster());
    connection = await connect();
  }
  return finish(run, { ...connection, token: await begin(run, anonymous(connection)) });
}

/** Ends a run on a cluster that is set up already, and returns the exit code. */
export async function reportFinished(
  terminal: Terminal,
  connection: Connection,
  amend?: SetupWishes["amend"],
): Promise<number> {
  const isSound = (await amend?.(connection)) ?? true;
  const code = reportConditions(terminal, await finalConditions(connection));
  return isSound ? code : EXIT_INCOMPLETE;
}

/** Asks for a while, until the node reports and no condition is about to change. A node that has just started may miss a request. */
export async function finalConditions(
  connection: Connection,
  timers: Pick<Timers, "after"> = nodeTimers,
): Promise<ConditionReport | undefined> {
  for (let attempt = 1; ; attempt++) {
    const report = await conditionsOf(connection);
    const isSettled =
      report !== undefined && !awaitsLeader(report) && (attempt >= FIRST_CHECK_ATTEMPTS || !awaitsFirstCheck(report));
    if (isSettled || attempt === CONDITION_ATTEMPTS) return report;
    await sleep(timers, CONDITION_PAUSE_MS);
  }
}

/** Two voters lose their leader whenever one of them starts or is too busy to answer, and then elect one again. */
function awaitsLeader({ conditions }: ConditionReport): boolean {
  return conditions.some(({ kind }) => kind === "no_leader");
}

/** An unsealed node needs a moment to try its audit devices and its backups. */
function awaitsFirstCheck({ conditions }: ConditionReport): boolean {
  if (conditions.some(({ kind }) => kind === "sealed")) return false;
  return conditions.some(({ kind, state }) => state === "unknown" && /^(?:audit|backup)_/.test(kind));
}

/** Prints the open conditions, and returns the exit code. */
export function reportConditions(terminal: Terminal, report: ConditionReport | undefined): number {
  if (report === undefined) {
    terminal.out("\nThe node has not reported its conditions. Run: strongroom status\n");
    return EXIT_INCOMPLETE;
  }
  const { conditions, unseen } = report;
  const none = unseen.length === 0 ? "\nNo condition is open.\n" : "";
  terminal.out(conditions.length === 0 ? none : `\nOpen conditions:\n${conditionsText(conditions)}`);
  if (unseen.length > 0) terminal.out(`\n${unseen.join(" ")} Log in, and run: strongroom status\n`);
  return conditions.some(({ state, severity }) => state === "open" && severity === "critical")
    ? EXIT_INCOMPLETE
    : EXIT.ok;
}

/** Returns the root token. It is not used before the shares are handed over, so until then the cluster stays empty. */
async function begin({ terminal, steps, host, plan }: Run, api: ServerApi): Promise<string> {
  await host.writePhase("begun");
  const { hasKeyService } = await sealStateOf(api);
  const { shares, rootToken } = await steps.run("Initialize the cluster", () => initialize(api, plan));
  await handOver(terminal, plan, { shares, areRecoveryKeys: hasKeyService });
  await host.writePhase("handed-over");
  await steps.run("Unseal the node", () => (hasKeyService ? untilUnsealed(api) : unsealWith(api, shares)));
  return rootToken;
}

async function finish({ terminal, steps, host, plan }: Run, connection: Connection): Promise<number> {
  const api = new ServerApi(connection);
  const ensure = (title: string, work: () => Promise<boolean>): Promise<boolean> =>
    steps.run(title, work, (isNew) => (isNew ? title : `${title}: there is one already`));
  await untilServing(api);
  await ensure("Enable an audit device", () => enableAudit(api, plan.auditFile));
  await ensure("Enable the KV engine at secret/", () => mountKv(api));
  if (plan.memberUnseal)
    await steps.run("Let members unseal each other", () => write(api, "sys/member-unseal", { enabled: true }));
  const login = await steps.run(`Create the administrator ${plan.administrator.name}`, () =>
    createAdministrator(connection, plan.administrator, host.publicAddress ?? connection.address),
  );
  if (host.clusterPlan !== undefined) await writeClusterPlan(api, host.clusterPlan);
  // The first backup has the administrator, so that its restore needs no ceremony.
  const { failure } = await steps.run(
    "Schedule backups",
    () => (plan.backups === "configured" ? takeConfiguredBackup(api) : scheduleBackups(api, plan.backups)),
    (first) =>
      first.isNew
        ? `Schedule backups: the first ${first.failure === undefined ? "is saved and verified" : "has FAILED"}`
        : "Schedule backups: the schedule of the interrupted run stays",
  );
  if (failure !== undefined) terminal.error(`The first backup has failed: ${failure}\n${backupRemedy(plan)}\n`);
  const members = await host.addMembers(api);
  const report = await finalConditions(connection);
  await steps.run("Revoke the root token", () => revokeRootTokens(connection));
  if (plan.administrator.password === undefined) warnOfFile(terminal, "the administrator's invitation");
  // The invitation may be the only way in, and a finished set-up never shows one.
  await terminal.outBytes(Buffer.from(`${members}\n${login}`));
  await host.writePhase("finished");
  const code = reportConditions(terminal, report);
  return failure === undefined ? code : EXIT_INCOMPLETE;
}

function backupRemedy({ backups }: SetupPlan): string {
  if (backups === "configured")
    return "Repair the bucket, or correct the value server.backups. The leader tries again.";
  if (backups["storage_type"] !== "local")
    return "To correct the bucket's options, log in as the administrator and run this command again.";
  const fields = Object.entries(backups).map(([name, value]) => shellQuoted(`${name}=${value}`));
  return `Repair the folder, log in as the administrator, and run: strongroom write ${SCHEDULE} ${fields.join(" ")}`;
}

/** False if the node does not say so. An operator may have used the shares that an interrupted run has printed. */
async function isUnused(connection: Connection, host: SetupHost): Promise<boolean> {
  const { json } = await anonymous(connection).call({ method: "GET", path: "sys/setup-status" }, [403, 404, 503]);
  return json?.[host.discardsAllNodes ? "empty" : "unused"] === true;
}

function anonymous(connection: Connection): ServerApi {
  return new ServerApi({ ...connection, token: undefined });
}
