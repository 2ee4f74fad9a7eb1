/** What a command does when a gate holds its request: it says who must approve, and waits if it was told to. */
import type { Api, ApiResponse } from "@strongroom/client/commands";
import type { AppliedSecret, Decision, HeldRequest } from "@strongroom/workflows/responses";
import { EXIT, isTemporary, RemoteError } from "../errors.ts";
import { pause } from "../wait.ts";

export interface ApprovalSettings {
  readonly reason: string;
  readonly waits: boolean;
  /** Prints a line of progress. */
  readonly say: (line: string) => void;
}

type Person = Omit<Decision, "time">;

const FIRST_PAUSE_MS = 250;
const PAUSE_MS_MAX = 5_000;

/** A gate holds the request, and the command does not wait for it. */
export class HeldError extends RemoteError {
  readonly held: HeldRequest;
  readonly exitCode: number = EXIT.held;

  constructor(held: HeldRequest, status: number) {
    const next = held.apply_on_approval
      ? `The last approval applies it. See the result with: strongroom approvals show ${held.id}`
      : `Then run it with: strongroom approvals run ${held.id}`;
    super(`The request has not run. ${pendingText(held)}\n${next}`, status);
    this.held = held;
  }
}

/** The request that sends an ID to one of the endpoints for approvals. */
export function about(path: string, id: string, more: object = {}): Parameters<Api["call"]>[0] {
  return { method: "POST", path, body: JSON.stringify({ accessor: id, ...more }) };
}

/** The names of a person's logins stand for a name that a login has generated. */
export function nameOf({ entity_id: id, entity_name: name, alias_names: aliases = [] }: Person): string {
  if (name === "" && id !== "") return "a deleted or disabled person";
  return name.startsWith("entity_") && aliases.length > 0 ? aliases.join(", ") : name;
}

export function heldRequestOf({ json }: ApiResponse): HeldRequest {
  return json?.data as unknown as HeldRequest;
}

/**
 * Returns the response of the approved request, or `response` if no gate holds it. `api` follows no gates itself. Throws
 * `HeldError` if the request still waits, and `RemoteError` if it has ended without running.
 */
export async function followGate(api: Api, response: ApiResponse, settings: ApprovalSettings): Promise<ApiResponse> {
  const id = response.json?.wrap_info?.["accessor"];
  // A response that the client wanted wrapped has no warnings.
  if (typeof id !== "string" || (response.json?.warnings ?? []).length === 0) return response;
  const held = heldRequestOf(await api.call({ ...about("sys/control-group/request", id), preflight: true }));
  if (!settings.waits && !held.ended) throw new HeldError(held, response.status);
  const { applied, applied_in: requestId } = await waitForDecision(api, held, settings.say);
  if (applied === undefined) {
    const run = await api.send({ ...about("sys/approvals/run", id), anyContent: true });
    return requestId === undefined ? run : { ...run, requestId };
  }
  const json = appliedBody(applied);
  return { ...response, json, text: JSON.stringify(json) };
}

/** Returns the response that a change would have had without a gate. */
export function appliedBody(secrets: readonly AppliedSecret[]): NonNullable<ApiResponse["json"]> {
  return { data: { secrets } };
}

export function pendingText({ id, needs, waits_for: people }: HeldRequest): string {
  const awaited = people ? ` It waits for ${people}.` : "";
  return `It needs ${needs}.${awaited}\nApprovers use: strongroom approvals approve ${id}`;
}

/** Returns the request once it is approved. It outlasts a failover. Throws `RemoteError` if it ends in another way. */
export async function waitForDecision(api: Api, first: HeldRequest, say: (line: string) => void): Promise<HeldRequest> {
  if (first.state === "pending") say(`Waiting for approval. ${pendingText(first)}`);
  let held = first;
  for (let pauseMs = FIRST_PAUSE_MS; held.state === "pending"; pauseMs = Math.min(pauseMs * 1.2, PAUSE_MS_MAX)) {
    await pause(pauseMs);
    try {
      held = heldRequestOf(await api.call({ ...about("sys/control-group/request", held.id), preflight: true }));
    } catch (error) {
      if (!isTemporary(error)) throw error;
    }
  }
  if (held.state !== "refused" && held.state !== "withdrawn") return held;
  if (held.ended?.entity_id === "") throw new RemoteError(`The request has ended, because ${held.ended.reason}.`, 400);
  const reason = held.ended?.reason ? `: ${JSON.stringify(held.ended.reason)}` : ".";
  throw new RemoteError(
    `The request was ${held.state} by ${JSON.stringify(held.ended && nameOf(held.ended))}${reason}`,
    403,
  );
}
