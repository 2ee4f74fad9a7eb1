/** The server's plan of a move, for `kv move -plan`, and for a move in several requests. */
import { NEEDS_APPROVAL, type PlannedCall, prospectsOf } from "@strongroom/workflows/plan-check";
import { EXIT, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import type { Context } from "../../input/context.ts";
import type { Format } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Moving, planShares } from "./moved-shares.ts";

export const MOVE_FLAGS = {
  plan: {
    kind: "switch",
    help: "Change nothing. Show what would go along, and the policies and running programs that use the old path. Exits with 2 if the move would be refused.",
  },
  force: { kind: "switch", help: "Move although a running program, or the link of a folder above, uses the old path." },
} as const;

export interface MoveFlags {
  readonly shares?: string;
  readonly plan?: boolean;
  readonly force?: boolean;
}

interface MoveQuestion {
  /** The namespace of the source, with a slash at its end, or empty. Both paths begin there. */
  readonly namespace: string;
  readonly source: string;
  readonly destination: string;
  readonly recursive: boolean;
  readonly skip_existing: boolean;
  /** The request of the run that names the whole source. Undefined if only shares move. */
  readonly request: PlannedCall | undefined;
}

type Finding = {
  readonly kind: string;
  readonly outcome: "moves" | "stays" | "ends" | "in_use" | "held" | "denied" | "refused" | "unseen";
  readonly text: string;
};

type MovePlan = {
  readonly secrets: number;
  readonly versions: number;
  readonly skipped: number;
  readonly atomic: boolean;
  readonly findings: readonly Finding[];
};

const FORCE_HINT = "To move anyway, give -force. -plan shows all that the move affects.";
const SECTIONS: readonly (readonly [string, readonly Finding["outcome"][]])[] = [
  ["Moves along", ["moves"]],
  ["Ends", ["ends"]],
  ["Stays", ["stays"]],
  ["Needs -force", ["in_use"]],
  ["Needs approval", ["held"]],
  ["Prevents the move", ["denied", "refused"]],
  ["Not looked at", ["unseen"]],
];

/** Returns the exit code. */
export async function printMovePlan(
  context: Context,
  { connection, format, force }: { readonly connection: Connection; readonly format: Format; readonly force: boolean },
  question: MoveQuestion,
  moving: Moving,
): Promise<number> {
  const own = await readPlan(new ServerApi(connection), question, { canWait: true });
  if (own === undefined) throw new RemoteError("This server cannot plan a move. Nothing was changed.", 404);
  const findings = [...own.findings, ...(await shareFindings(connection, moving)), ...sizeFindings(own, moving)];
  const plan = { ...own, findings };
  await print(context, format, { body: { data: plan }, table: () => textOf(plan, moving) });
  return findings.some((each) => stops(each, force)) ? EXIT.remote : EXIT.ok;
}

/**
 * Throws `RemoteError` if a move in several requests would stop halfway. Returns false if the server is of the previous
 * release, which has no plan.
 */
export async function requireMovableInSteps(
  api: ServerApi,
  question: MoveQuestion,
  { force, canWait }: { readonly force: boolean; readonly canWait: boolean },
): Promise<boolean> {
  const plan = await readPlan(api, question, { canWait });
  if (plan === undefined) return false;
  const obstacles = [...plan.findings, ...sizeFindings(plan, { inSteps: true })].filter((each) => stops(each, force));
  if (obstacles.length === 0) return true;
  const hint = obstacles.every(({ outcome }) => outcome === "in_use") ? [FORCE_HINT] : [];
  throw new RemoteError(["Nothing was moved.", ...obstacles.map(({ text }) => text), ...hint].join("\n"), 400);
}

/** Throws the error of a move, with the flag that overcomes it. */
export function withForceHint(error: unknown): never {
  if (!(error instanceof RemoteError) || error.refusal?.subcode !== "in_use") throw error;
  throw new RemoteError(`${error.message}\n\n${FORCE_HINT}`, error.status, { refusal: error.refusal });
}

async function readPlan(
  api: ServerApi,
  { namespace, request, ...question }: MoveQuestion,
  { canWait }: { readonly canWait: boolean },
): Promise<MovePlan | undefined> {
  const asking = { method: "PUT", path: `${namespace}sys/move-plan`, body: JSON.stringify(question) } as const;
  const { status, json } = await api.call(asking, [403, 404]);
  if (status !== 200) return undefined;
  const plan = json?.data as MovePlan;
  if (request === undefined || plan.findings.some(({ outcome }) => outcome === "denied")) return plan;
  return { ...plan, findings: [...plan.findings, ...(await requestFindings(api, request, canWait))] };
}

/** Says what gates, protections and limits on parameters do to the request. */
async function requestFindings(api: ServerApi, request: PlannedCall, canWait: boolean): Promise<readonly Finding[]> {
  const [prospect] = await prospectsOf(workflowApi(api, ""), [request], { canWait: true });
  if (prospect?.kind === "refused") return [{ kind: "request", outcome: "denied", text: `${prospect.reason}.` }];
  if (prospect?.kind !== "held") return [];
  return [{ kind: "request", outcome: canWait ? "held" : "denied", text: NEEDS_APPROVAL }];
}

async function shareFindings(connection: Connection, moving: Moving): Promise<readonly Finding[]> {
  const { carried = [], obstacles = [], notes = [], isUnknown } = (await planShares(connection, moving)) ?? {};
  const as = (outcome: Finding["outcome"], texts: readonly string[]) =>
    texts.map((text) => ({ kind: "share", outcome, text }));
  const shares = carried.map((share) => `The share with ${share}.`);
  return [
    ...as(moving.choice === "leave" ? "stays" : "moves", shares),
    ...as(moving.choice === undefined ? "refused" : "stays", obstacles),
    ...as("stays", notes),
    ...as("unseen", isUnknown ? ["The shares and approvers need list on sys/shares/ of the source."] : []),
  ];
}

/** Says what cannot move in one request, or cannot move in several. */
function sizeFindings({ atomic, findings }: MovePlan, { inSteps }: Pick<Moving, "inSteps">): readonly Finding[] {
  const refusal = (text: string): Finding[] => [{ kind: "size", outcome: "refused", text }];
  if (!inSteps) return atomic ? [] : refusal("The secrets exceed one request. A folder can move with -one-by-one.");
  const hasLink = findings.some(({ kind, outcome }) => kind === "link" && outcome === "moves");
  return hasLink ? refusal("A link moves only with its whole folder, in one request.") : [];
}

function stops({ outcome }: Finding, force: boolean): boolean {
  return outcome === "denied" || outcome === "refused" || (outcome === "in_use" && !force);
}

function textOf(plan: MovePlan, { source, destination }: Moving): string {
  const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
  const what =
    plan.secrets === 0 ? "No secret" : `${counted(plan.secrets, "secret")} with ${counted(plan.versions, "version")}`;
  const lines = [
    `${what} would move from ${source} to ${destination}.`,
    ...(plan.skipped > 0 ? [`${plan.skipped} would stay, because their new names are taken.`] : []),
  ];
  for (const [title, outcomes] of SECTIONS) {
    const texts = plan.findings.filter(({ outcome }) => outcomes.includes(outcome)).map(({ text }) => `  ${text}`);
    if (texts.length > 0) lines.push("", `${title}:`, ...texts);
  }
  return `${lines.join("\n")}\n`;
}
