/** Asks the server what would become of the requests that a run will send. Every plan uses it. */
import { type Api, type Call, orDenied, SharingError } from "./api.ts";
import { denialsOf } from "./capability-check.ts";

export interface PlannedCall extends Pick<Call, "path" | "body"> {
  readonly operation: Call["operation"] | "patch";
}

export type Prospect =
  | { readonly kind: "allowed" }
  /** A gate or a protection would hold the request, and the client can ask for the approval. */
  | { readonly kind: "held" }
  /** `reason` is a part of a sentence. */
  | { readonly kind: "refused"; readonly reason: string }
  /** A server of release 0.7.0 tells only of missing capabilities. */
  | { readonly kind: "unchecked" };

export interface PlanOptions {
  /** Also tries each write by itself, with its real body. Otherwise only rights, gates and protections are checked. */
  readonly rehearses?: boolean;
  /** The subcode of a refusal that an earlier step of the run removes. A rehearsal ends there, and the rights decide. */
  readonly expects?: string | undefined;
  /** True if the run lets the server hold these requests. Otherwise a needed approval refuses it. */
  readonly canWait?: boolean;
}

/** The run of a plan would be refused by the server. */
export class PlanRefusal extends SharingError {}

export const NEEDS_APPROVAL = "This change needs approval. Give its reason with -approval-reason.";

const MAX_REQUESTS = 500;

interface Result {
  readonly refusal: string;
  readonly subcode?: string;
  readonly needs_approval?: boolean;
}

/** Returns the notes of the plan. Throws `PlanRefusal` for the first request that would be refused. */
export async function checkPlan(
  api: Api,
  calls: readonly PlannedCall[],
  options: PlanOptions = {},
): Promise<readonly string[]> {
  const prospects = await prospectsOf(api, calls, options);
  const refused = prospects.find((each) => each.kind === "refused");
  if (refused !== undefined) throw new PlanRefusal(`This would be refused: ${refused.reason}.`);
  return prospects.some(({ kind }) => kind === "held") ? [NEEDS_APPROVAL] : [];
}

/** Returns one prospect for each request, for a plan that reports them one by one. */
export async function prospectsOf(
  api: Api,
  calls: readonly PlannedCall[],
  { rehearses = false, canWait = false, expects }: PlanOptions = {},
): Promise<readonly Prospect[]> {
  const prospects: Prospect[] = [];
  const size = rehearses ? 1 : MAX_REQUESTS;
  for (let start = 0; start < calls.length; start += size) {
    const requests = calls.slice(start, start + size);
    const body = { requests, rehearse: rehearses };
    const reply = await api.send({ operation: "update", path: "sys/request-plan", body }).catch(orDenied);
    const { results = [] } = (reply?.data ?? {}) as { readonly results?: readonly Result[] };
    if (results.length === 0) return [...prospects, ...(await byCapabilities(api, calls.slice(start)))];
    for (const [index, result] of results.entries()) {
      const call = requests[index] as PlannedCall;
      if (expects !== undefined && result.subcode === expects)
        prospects.push(...(await prospectsOf(api, [call], { canWait })));
      else prospects.push(prospectOf(call, result, canWait));
    }
  }
  return prospects;
}

function prospectOf({ path }: PlannedCall, { refusal, needs_approval: isHeld }: Result, canWait: boolean): Prospect {
  if (refusal !== "") return { kind: "refused", reason: refusal.replace(/^permission denied: /, "") };
  if (isHeld !== true) return { kind: "allowed" };
  return canWait
    ? { kind: "held" }
    : { kind: "refused", reason: `${path} needs an approval, and this command cannot wait for one` };
}

async function byCapabilities(api: Api, calls: readonly PlannedCall[]): Promise<readonly Prospect[]> {
  const denials = await denialsOf(api, calls);
  return denials.map((reason) => (reason === undefined ? { kind: "unchecked" } : { kind: "refused", reason }));
}
