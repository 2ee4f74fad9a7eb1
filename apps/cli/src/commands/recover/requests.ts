/** The requests that recover secrets from a loaded snapshot, or plan that. */
import { scan } from "@strongroom/client/commands";
import { BATCH_WRITES, BatchWriter } from "@strongroom/transfer";
import { RemoteError } from "../../errors.ts";
import { HeldError } from "../../http/held-request.ts";
import { endpoint, type KvPath } from "../../http/kv-path.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";
import { reasonOf } from "../trash/restore-text.ts";
import type { Outcome, Result } from "./outcomes.ts";

const RECOVERIES_AT_ONCE = 8;

export interface Recovery {
  /** A gate refuses its requests. So no server holds a plan, not even one of release 0.7.0. */
  readonly api: ServerApi;
  /** A gate holds its requests. Undefined without `-approval-reason`. */
  readonly holding: ServerApi | undefined;
  readonly id: string;
  readonly source: KvPath;
  readonly target: KvPath;
  readonly plan: boolean;
  /** True if newer values are replaced too. */
  readonly replaces: boolean;
}

export async function recoverFolder(recovery: Recovery): Promise<readonly Outcome[]> {
  const { api, id, source } = recovery;
  const query = { read_snapshot_id: id };
  const { body, denied } = await scan(api, endpoint(source, "metadata"), { query, skipDenied: true });
  const names = body.data?.["keys"] as readonly string[];
  const hidden = denied.map((below) => outcomeOf(recovery, below, { result: "denied" }));
  return [...hidden, ...(await recoverAll(recovery, names))];
}

/** Sends batches. The secrets of one that is refused go one by one, which shows each refusal. */
export async function recoverAll(recovery: Recovery, names: readonly string[]): Promise<readonly Outcome[]> {
  const { api, id, source, target } = recovery;
  const batches = new BatchWriter(api);
  const outcomes: Outcome[] = [];
  for (const batch of groupsOf(names, BATCH_WRITES)) {
    const paths = new Map(batch.map((below) => [endpoint(target, "data") + below, endpoint(source, "data") + below]));
    const results = await batches.recover({ id, mode: modeOf(recovery) }, paths);
    if (results !== undefined) {
      outcomes.push(...batch.map((below, i) => outcomeOf(recovery, below, resultOf(recovery, results[i]?.data))));
      continue;
    }
    for (const group of groupsOf(batch, RECOVERIES_AT_ONCE))
      outcomes.push(...(await Promise.all(group.map((below) => recoverSecret(recovery, below)))));
  }
  return outcomes;
}

/** `below` is the name of a secret in the folder, or empty for a single secret, whose refusal is an error. */
export async function recoverSecret(recovery: Recovery, below: string): Promise<Outcome> {
  const result = await send(recovery, below)
    .catch((error: unknown) => passGate(recovery, below, error))
    .catch((error: unknown) => {
      if (below === "") throw error;
      return resultOfRefusal(error);
    });
  return outcomeOf(recovery, below, result);
}

/** For `catch`: asks for an approval, but only for a secret that would be written. */
async function passGate(recovery: Recovery, below: string, refusal: unknown): Promise<Result> {
  const { holding, plan } = recovery;
  if (plan || !isAtGate(refusal)) throw refusal;
  // A server of release 0.7.0 refuses the plan too.
  const planned = await send({ ...recovery, plan: true }, below).catch((error: unknown) => {
    if (!isAtGate(error)) throw error;
  });
  if (planned !== undefined && planned.result !== "recovered" && planned.result !== "replaced") return planned;
  if (holding === undefined) throw refusal;
  const applied = await send({ ...recovery, api: holding }, below);
  // The response to a write that its approval has applied does not say what it found.
  return applied.result === "recovered" && planned !== undefined ? { ...planned, needsApproval: false } : applied;
}

async function send(recovery: Recovery, below: string): Promise<Result> {
  const { api, id, source, target } = recovery;
  const query = {
    recover_snapshot_id: `${id}:${modeOf(recovery)}`,
    ...(source !== target && { recover_source_path: endpoint(source, "data") + below }),
  };
  const { status, json } = await api.call({ method: "PUT", path: endpoint(target, "data") + below, query }, [404]);
  return status === 404 ? { result: "absent" } : resultOf(recovery, json?.data);
}

/** The server compares and writes in one transaction. */
function modeOf({ plan, replaces }: Recovery): string {
  return plan ? "plan" : replaces ? "changed" : "missing";
}

function resultOf({ replaces }: Recovery, data: ApiBody["data"]): Result {
  const { found, needs_approval: isGated } = data ?? {};
  if (found === "absent" || found === "equal") return { result: found };
  if (found === "different" && !replaces) return { result: "kept" };
  return { result: found === "different" ? "replaced" : "recovered", needsApproval: isGated === true };
}

/** Throws the errors that concern more than one secret of the folder. */
function resultOfRefusal(error: unknown): Result {
  if (error instanceof HeldError) return { result: "held", request: error.held };
  if (!(error instanceof RemoteError)) throw error;
  const subcode = error.refusal?.subcode;
  // The snapshot was listed a moment ago.
  if (subcode === "unknown_snapshot")
    throw new RemoteError("The snapshot was unloaded. Load it again, and repeat the command.", 400);
  if (error.status !== 400 && error.status !== 403) throw error;
  if (isAtGate(error)) return { result: "denied", reason: reasonOf(error) };
  const reason = reasonOf(error).replace(/^permission denied(?:: )?/, "");
  return reason === "" ? { result: "denied" } : { result: "denied", reason: `The server refuses: ${reason}` };
}

function isAtGate(error: unknown): boolean {
  return error instanceof RemoteError && error.refusal?.subcode === "approval_required";
}

function outcomeOf({ target }: Recovery, below: string, result: Result): Outcome {
  return { ...result, below, path: target.mount + target.name + below };
}

function* groupsOf(names: readonly string[], size: number): Generator<readonly string[]> {
  for (let at = 0; at < names.length; at += size) yield names.slice(at, at + size);
}
