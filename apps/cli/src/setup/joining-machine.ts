/** `strongroom setup -join` on a further machine. */
import { rmSync } from "node:fs";
import { connect } from "node:net";
import { caFingerprint, decodeJoinToken } from "@strongroom/cluster";
import { hasSnapshotState, NodeIdentity, parseHostPort } from "@strongroom/cluster/node";
import type { ConditionReport } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { LocalError } from "../errors.ts";
import { conditionsOf } from "../http/conditions.ts";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { Steps } from "../output/steps.ts";
import { EXIT_INCOMPLETE } from "../output/verdict.ts";
import { pause } from "../wait.ts";
import { sealStateOf } from "./cluster-calls.ts";
import { finishMachine, runFinished } from "./finished-machine.ts";
import { otherData, RESTORING } from "./first-machine.ts";
import { parseJoinLine } from "./join-line.ts";
import { hasHadCluster, readPhase, writePhase } from "./layout.ts";
import type { Machine } from "./machine.ts";
import { finalConditions, reportConditions } from "./set-up-cluster.ts";

const DIAL_TIMEOUT_MS = 5000;
/** A large cluster takes long to copy. The wait ends sooner if the leader falls silent. */
const COPY_TIMEOUT_MS = 6 * 3_600_000;
const CHECK_POLL_MS = 500;
const KEY_SERVICE_FAILING = "key_service_failing";
const AGAIN = "Then run this command again, with the same line.";

/** `patienceMs` bounds each wait for the members. Returns the exit code. Throws `LocalError`. */
export async function joinMachine(
  machine: Machine,
  { patienceMs, token }: { readonly patienceMs: number; readonly token: string | undefined },
): Promise<number> {
  const { terminal, layout } = machine;
  const phase = readPhase(layout);
  const hasData = await machine.holdsData();
  if (hasData && phase === "finished") {
    const code = await runFinished(machine, token);
    terminal.out(
      `\nThis machine keeps its node, so no join line was read. To join as a new node, such as after a restore, stop the server and move ${machine.dataDirectory} away.\n`,
    );
    return code;
  }
  if (hasData && phase === undefined) throw otherData(machine);
  if (hasData && phase === "restoring") throw new LocalError(RESTORING);
  if (hasData && phase !== "joining" && phase !== "rejoining")
    throw new LocalError(
      `This machine has begun a cluster of its own. Finish that without -join, or stop its server and empty ${machine.dataDirectory}.`,
    );

  const line = parseJoinLine(await terminal.promptHidden("Join line (will be hidden): "));
  const { addresses, caFingerprint: cluster } = decodeJoinToken(line.token);
  // A node that was admitted and never reached has acknowledged nothing, so it can begin again.
  const hasState = hasData && (await machine.holdsEntries());
  // A first node may have been initialized here since a join has failed.
  const membership = hasData ? NodeIdentity.open(machine.dataDirectory).membership : undefined;
  if (membership !== undefined && caFingerprint(membership.caCertificateDer) !== cluster)
    throw new LocalError(
      `${machine.dataDirectory} has the data of another cluster than this line's, so nothing was changed. To join anyway, stop the server and move that folder away.`,
    );
  const localHost = await reach(addresses);
  const choices = await machine.askChoices({
    hasData: hasState,
    cluster: { localHost, seal: line.seal, altNames: line.altNames },
  });
  await machine.confirm(choices, line.folders, [
    ["Also writes to", line.folders.join(", ") || "no other folder"],
    ["Joins", addresses.join(", ")],
  ]);

  const steps = new Steps(terminal);
  const joinFile = await steps.run("Prepare this machine", async () => {
    await machine.install(choices, line.folders);
    // An interrupted join must not make the machine forget that it has had a cluster.
    writePhase(layout, hasHadCluster(phase) ? "rejoining" : "joining");
    return prepareJoin(machine, line.token, hasState);
  });
  try {
    await steps.run("Start the server, and join", () => machine.connect().then(() => untilVoter(machine, patienceMs)));
  } catch (error) {
    const pid = machine.service.pid();
    if (pid !== undefined && !hasState && !hasSnapshotState(machine.dataDirectory)) await machine.service.stop(pid);
    rmSync(joinFile, { force: true });
    throw error;
  }
  const connection = await steps.run(
    "Unseal the node",
    () => untilUnsealed(machine, patienceMs),
    ({ isSealed }) => (isSealed ? "Unseal the node: it is a member, but still SEALED" : "Unseal the node"),
  );
  const usage = finishMachine(machine, line.auditFiles);
  writePhase(layout, "finished");
  rmSync(joinFile, { force: true });
  terminal.out(`\nThis node is a voting member of the cluster.\n${usage}`);
  const report = await checkedConditions({ ...connection, token }, patienceMs);
  const code = reportConditions(terminal, report);
  return report?.conditions.some(({ kind }) => kind === KEY_SERVICE_FAILING) ? EXIT_INCOMPLETE : code;
}

/** The line has unsealed the node, so only the node's first check shows whether its key service would. */
async function checkedConditions(connection: Connection, patienceMs: number): Promise<ConditionReport | undefined> {
  const endMs = nodeClock.monotonicMs() + patienceMs;
  for (;;) {
    const report = await finalConditions(connection);
    const isPending = report?.conditions.some(({ kind, state }) => kind === KEY_SERVICE_FAILING && state === "unknown");
    if (!isPending || nodeClock.monotonicMs() > endMs) return report;
    await pause(CHECK_POLL_MS);
  }
}

/** Gives the token to the server. Returns the file that has it. */
async function prepareJoin(machine: Machine, token: string, hasState: boolean): Promise<string> {
  const { joinFile, pid } = machine.node;
  // A server that someone else has started waits for its token, if it has a file for that.
  const isWaiting = joinFile !== undefined && pid !== undefined && machine.service.pid() !== pid;
  if (!hasState && !isWaiting) await machine.discard();
  // A server asks to be unsealed only after its start.
  else if (!isWaiting && pid !== undefined && (await sealStateOf(new ServerApi(await machine.connect()))).sealed)
    await machine.stop();
  const file = machine.forbidFounding();
  machine.writeForServer(file, `${token}\n`);
  return file;
}

/** Returns this machine's address on the way to the first member that accepts a connection. */
async function reach(addresses: readonly string[]): Promise<string> {
  const failures: string[] = [];
  for (const address of addresses) {
    const socket = connect({ ...parseHostPort(address), timeout: DIAL_TIMEOUT_MS });
    const failure = await new Promise<string | undefined>((resolve) => {
      socket.once("connect", () => resolve(undefined));
      socket.once("timeout", () => resolve("no answer"));
      socket.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    });
    const { localAddress = "" } = socket;
    socket.destroy();
    if (failure === undefined) return localAddress;
    failures.push(`${address} (${failure})`);
  }
  throw new LocalError(
    `This machine cannot reach the cluster's port at ${failures.join(" or ")}. Start that node, or open the port in the firewall. ${AGAIN}`,
  );
}

async function untilVoter(machine: Machine, patienceMs: number): Promise<void> {
  let heardMs = nodeClock.monotonicMs();
  const ask = async (connection: Connection): Promise<true | undefined> => {
    const { json = {} } = await new ServerApi(connection).send({ method: "GET", path: "sys/setup-status" });
    if (json["voter"] === true) return true;
    if (json["has_leader"] === true) {
      heardMs = nodeClock.monotonicMs();
      return undefined;
    }
    await requireAdmission(connection);
    if (nodeClock.monotonicMs() - heardMs < patienceMs) return undefined;
    throw new LocalError(
      `The cluster's leader does not reach this node at ${machine.node.clusterAddress}. Open that port in the firewall, or give another -address. ${AGAIN}`,
    );
  };
  await machine.poll("the node to vote", ask, COPY_TIMEOUT_MS);
}

async function requireAdmission(connection: Connection): Promise<void> {
  for (const { kind, subjects } of (await conditionsOf(connection))?.conditions ?? []) {
    if (kind === "removed")
      throw new LocalError("The cluster has removed this node. Was its join line used on another machine too?");
    const [subject] = subjects;
    if (kind !== "not_admitted" || subject?.code === undefined) continue;
    throw new LocalError(
      subject.code === "unknown_join_token"
        ? "The join line has expired, or another node has joined with it. An administrator gets a new one with: strongroom setup join-line"
        : `The join has failed: ${subject.detail}`,
    );
  }
}

/** The node stays sealed if it was restarted after the line had unsealed it. Its conditions then say what to do. */
async function untilUnsealed(
  machine: Machine,
  patienceMs: number,
): Promise<Connection & { readonly isSealed: boolean }> {
  const endMs = nodeClock.monotonicMs() + patienceMs;
  const ask = async (connection: Connection) => {
    if (!(await machine.isOpen(connection)) && nodeClock.monotonicMs() < endMs) return undefined;
    return { ...connection, isSealed: (await sealStateOf(new ServerApi(connection))).sealed };
  };
  return machine.poll("the node to be unsealed", ask, 2 * patienceMs + DIAL_TIMEOUT_MS);
}
