/** A step is one request that both servers get, and the facts of the response that must agree. */
import type { Choices } from "../../quick/simulation/choices.ts";

export type Body = Readonly<Record<string, unknown>>;

/** The members of a response that a step may read. */
export interface Reply {
  readonly data?: Body | null;
  readonly auth?: Body | null;
  readonly wrap_info?: Body | null;
}

/** Lists are compared as sets, and a number whose name ends in `Seconds` with a tolerance. Empty values are all equal. */
export type Facts = Body;

/** `<name>` in a path or a body stands for a value that each server has chosen, such as a token or an ID. */
export interface Request {
  readonly method: "DELETE" | "GET" | "LIST" | "PATCH" | "POST";
  readonly path: string;
  readonly body?: Body;
  /** The name of the token. The default is the root token, and "" is none. */
  readonly as?: string;
  readonly wrapTtl?: string;
  /** The client's certificate and its key, in PEM. */
  readonly client?: { readonly cert: string; readonly key: string };
}

export interface Step extends Request {
  readonly facts?: (reply: Reply) => Facts;
  /** Returns the values that later steps may name, if both servers agree on this one. */
  readonly binds?: (reply: Reply) => Body;
  /** The path of the role that decides about the request. */
  readonly role?: string;
  /** Paths that the root token deletes at both servers if they disagree, so that their states are equal again. */
  readonly undo?: readonly string[];
  /** The step may create or merge entities. If only one server admits it, all entities and groups are deleted. */
  readonly changesIdentities?: true;
}

/** What a generator of steps can draw from. */
export interface Scene {
  readonly choices: Choices;
  /** The few names of secrets that this seed uses, so that its rules and its requests meet. */
  readonly secrets: readonly string[];
  /** Returns one of the latest bound names with this beginning. */
  readonly known: (prefix: string) => string | undefined;
  /** Returns a name that is not bound yet. */
  readonly fresh: (prefix: string) => string;
}

/** A kind of step, with its share of all steps. It returns undefined if the step needs something that does not exist yet. */
export type StepKind = readonly [name: string, weight: number, make: (scene: Scene) => Step | undefined];

/** Far enough apart for the tolerance, and long enough that nothing expires during a run. */
export const DURATIONS = ["20m", "1h", "3h", "10h", "40h"] as const;
export const NETWORKS = [["127.0.0.0/8"], ["127.0.0.1/32", "10.0.0.0/8"], ["127.0.0.1"], ["10.0.0.0/8"], []] as const;
export const BOOLEANS = [true, false] as const;

const numbered = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => prefix + i);

export const POLICIES = numbered("p", 5);
export const ROLES = numbered("r", 3);
export const PEOPLE = numbered("e", 3);
export const GROUPS = numbered("g", 3);
export const SECRETS = ["a", "ab", "a/b", "a/b/c", "b/a", "e0/a", "e1/a", "r0/a"] as const;
/** The policy that grants all that the steps ask for, so that the other policies decide by what they take away. */
export const BROAD_POLICY = "broad";

/** Gives each field one of its values in `percent` of a hundred draws. A function draws the value itself. */
export function someFields(
  choices: Choices,
  percent: number,
  fields: Readonly<Record<string, readonly unknown[] | (() => unknown)>>,
): Body {
  const chosen = Object.entries(fields).filter(() => choices.chance(percent));
  return Object.fromEntries(
    chosen.map(([name, values]) => [name, typeof values === "function" ? values() : choices.pick(values)]),
  );
}

/** Returns up to `most` different items. */
export function someOf<T>(choices: Choices, items: readonly T[], most: number): readonly T[] {
  return [...new Set(Array.from({ length: choices.between(0, most) }, () => choices.pick(items)))];
}

export function somePolicies(choices: Choices): readonly string[] {
  const unusual = choices.chance(12) ? [choices.pick(["default", "P1", " p2", "absent", "root"])] : [];
  return [...(choices.chance(60) ? [BROAD_POLICY] : []), ...someOf(choices, POLICIES, 3), ...unusual];
}

/** Returns the name of a recent token, or in `rootPercent` of a hundred draws that of the root token. */
export function someClient({ choices, known }: Scene, rootPercent: number): string {
  return (choices.chance(rootPercent) ? undefined : known("token")) ?? "root";
}

export function members(body: Body | null | undefined, ...names: readonly string[]): Body {
  return Object.fromEntries(names.map((name) => [name, body?.[name]]));
}
