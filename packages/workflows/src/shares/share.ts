/** The shares that the server keeps, and the steps that change them. */
import { type Api, remove, SharingError, write } from "../api.ts";
import { checkPlan, type PlanOptions } from "../plan-check.ts";

export const ROLES = ["viewer", "proposer", "editor"] as const;

export type Role = (typeof ROLES)[number];

export interface Recipient {
  readonly kind: "person" | "group" | "application" | "policy";
  /** The ID of an entity or a group, or else the name of a policy. */
  readonly id: string;
  readonly name: string;
  /** A shorter name for people to read. */
  readonly label?: string;
  /** Set in a plan for a user whose entity only the run creates. `id` is then the name of the login. */
  readonly isNew?: true;
}

export interface Share {
  readonly folder: string;
  /** The changes of a folder with an approver need approval. */
  readonly role: Role | "approver";
  readonly to: Recipient;
}

export interface StoredShare extends Share {
  /** Its own end: a time in RFC 3339, or empty. */
  readonly expiration: string;
  /** The same, or the earlier end of its policy or of its giver's access. */
  readonly end: string;
  readonly state: HolderBody["state"];
}

export interface HolderBody {
  readonly kind: "entity" | "group" | "policy";
  readonly id: string;
  readonly name: string;
  readonly label?: string;
  readonly isNew?: true;
  readonly state: "enabled" | "disabled" | "deleted";
}

type ShareBody = Pick<StoredShare, "folder" | "role" | "expiration"> & {
  readonly holder: HolderBody;
  readonly end_time: string;
};

export interface Protection {
  readonly folder: string;
  readonly approvals: number;
  /** `key` names one in a write. */
  readonly direct: readonly (HolderBody & { readonly key: string })[];
}

export interface Listing {
  /** Those of the folder, and of the folders above and below it. */
  readonly shares: readonly StoredShare[];
  /** Says why the folder cannot be shared, or is empty. */
  readonly refusal: string;
  /** `shares` counts those of all folders. `group_ids` are the holder's groups that have one of the listed shares. */
  readonly found?: HolderBody & { readonly shares: number; readonly group_ids?: readonly string[] };
  /** The kinds of credentials that the server makes for applications. A server of 0.7.0 makes none. */
  readonly credentials?: readonly string[];
  /** Those of the same folders. Missing until the cluster has `sys/protections`. */
  readonly protections?: readonly Protection[];
  /** `hidden` counts the folders that are not named. */
  readonly unprotected_inputs?: { readonly folders: readonly string[]; readonly hidden: number };
  readonly obstacles?: readonly string[];
  /** The policies that restrict the source of a move, and not its destination. */
  readonly left_policies?: readonly string[];
  /** The server has not looked at the policies of the enclosing namespaces, which a tenant must not probe. */
  readonly in_child_namespace?: boolean;
}

export interface Step {
  readonly text: string;
  /** Works like `checkPlan`. A plan calls it in place of `run`. */
  check?(): Promise<readonly string[]>;
  /** Returns the server's warnings. */
  run(): Promise<readonly string[] | null | undefined> | Promise<void>;
}

/** What a run has done, or with `plans` what it would do. */
export interface Outcome {
  readonly steps: readonly string[];
  readonly notes: readonly string[];
}

export interface RunOptions {
  /** Changes nothing. */
  readonly plans?: boolean | undefined;
}

/** Begins the names of the policies of applications. */
export const NAME_PREFIX = "share/";

const APPLICATION = /^share\/([a-z0-9-]{1,64})-(?:viewer|proposer|editor)-[0-9a-z]{1,32}$/;

/** Throws `SharingError` if the cluster keeps no shares. */
export async function listShares(
  api: Api,
  folder: string,
  query: {
    readonly find?: string;
    readonly destination?: string;
    readonly name?: string;
    readonly inputs?: "true";
  } = {},
): Promise<Listing> {
  const { data } = (await api.send({ operation: "list", path: `sys/shares/${folder}`, query })) ?? {};
  if (data === undefined) {
    throw new SharingError("The server keeps no shares. Is this the address of a Strongroom node?");
  }
  const {
    key_info: below = {},
    enclosing = [],
    ...rest
  } = data as Listing & { key_info?: Record<string, ShareBody>; enclosing?: ShareBody[] };
  const shares = [...enclosing, ...Object.values(below)].map(({ folder: at, role, expiration, end_time, holder }) => ({
    folder: at,
    role,
    expiration,
    end: end_time,
    to: recipientOf(holder),
    state: holder.state,
  }));
  const keyOf = ({ folder: at, to, role }: Share): string => [at, to.name, role].join("\0");
  return { ...rest, shares: shares.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)) };
}

/** Works like `listShares`, and also throws if the folder cannot be shared. */
export async function listShareable(api: Api, folder: string): Promise<Listing> {
  const listing = await listShares(api, folder);
  if (listing.refusal) throw new SharingError(`${JSON.stringify(folder)} cannot be shared: ${listing.refusal}.`);
  return listing;
}

/** Returns the shares of `listShareable`. */
export async function sharesAround(api: Api, folder: string): Promise<readonly StoredShare[]> {
  return (await listShareable(api, folder)).shares;
}

export function recipientOf({ kind, id, name, label, isNew }: Omit<HolderBody, "state">): Recipient {
  const application = kind === "policy" ? APPLICATION.exec(id)?.[1] : undefined;
  return application
    ? { kind: "application", id, name: application }
    : { kind: kind === "entity" ? "person" : kind, id, name, ...(label && { label }), ...(isNew && { isNew }) };
}

/** Returns the options for the plan of a request that names these recipients. */
export function rehearsalFor(recipients: readonly Recipient[]): PlanOptions {
  return { rehearses: true, expects: recipients.some(({ isNew }) => isNew) ? "unknown_holder" : undefined };
}

export function writing(
  api: Api,
  share: Share,
  end: { readonly ttl?: number; readonly expiration?: string; readonly merge?: true } = {},
): Step {
  return {
    text: `Add ${described(share)}`,
    check: () => checkPlan(api, [{ operation: "update", path: pathOf(share), body: end }], rehearsalFor([share.to])),
    run: async () => (await write(api, pathOf(share), end)).warnings,
  };
}

export function removal(api: Api, share: Share): Step {
  return {
    text: `Remove ${described(share)}`,
    check: () => checkPlan(api, [{ operation: "delete", path: pathOf(share) }], { rehearses: true }),
    run: () => remove(api, pathOf(share)),
  };
}

export async function run(
  steps: readonly Step[],
  { plans }: RunOptions = {},
  notes: readonly string[] = [],
): Promise<Outcome> {
  const warnings: string[] = [];
  for (const step of steps) warnings.push(...((await (plans ? step.check?.() : step.run())) ?? []));
  return { steps: steps.map(({ text }) => text), notes: [...new Set([...warnings, ...notes])] };
}

/** True for any share but an approver's. */
export function givesAccess<T extends Share>(share: T): share is T & { readonly role: Role } {
  return share.role !== "approver";
}

export function readsValues({ role }: Share): boolean {
  return role === "viewer" || role === "editor";
}

/** Names a recipient in a sentence. */
export function named({ kind, name, label = name }: Recipient): string {
  return kind === "person" ? label : `the ${kind} ${name}`;
}

export function described({ folder, role, to }: Share): string {
  return `${named(to)} as ${role} of ${folder}`;
}

/** Returns the path of a share below `sys/shares/`. */
export function nameOf({ folder, role, to: { kind, id } }: Share): string {
  return `${folder}${role}:${{ person: "entity", group: "group", application: "policy", policy: "policy" }[kind]}:${id}`;
}

export function pathOf(share: Share): string {
  return `sys/shares/${nameOf(share)}`;
}
