/** A share, and the policy that stores it. The first line of the policy describes the share, and the last has a checksum. */
import { type Capability, type Gate, LIST_FILTER_KEY } from "@strongroom/policy/rules";

export type Role = "viewer" | "editor";

export interface Recipient {
  readonly kind: "person" | "group" | "application";
  /** The ID of an entity or a group. That of an application is random, so no later share revives its credentials. */
  readonly id: string;
  readonly name: string;
}

export interface Share {
  readonly folder: string;
  /** The changes of a folder with an approver need approval. `kept` restores rights that another share would override. */
  readonly role: Role | "approver" | "kept";
  readonly to: Recipient;
  /** How an application logs in, and the path of its role if it has one. */
  readonly login?: { readonly method: string; readonly role?: string };
  /** The policy of the share that a `kept` one belongs to. */
  readonly of?: string;
  /** A digest of what the rules took from other shares. The policy is written again when that changes. */
  readonly layout?: string;
}

/** A share with the name of its policy, which is also that of its group. */
export interface NamedShare extends Share {
  readonly name: string;
}

export interface Rule {
  readonly pattern: string;
  readonly capabilities: readonly Capability[];
  readonly gates?: readonly Gate[];
  /** Lists show only the names that the token may open. */
  readonly isFiltered?: boolean;
}

export const NAME_PREFIX = "share/";

const HEADER = "# Share: ";
const ADVICE =
  "# Change it with `strongroom kv share`, or with Share in the console. They leave an edited policy alone.";
const CHECKSUM = "# Checksum: ";
const ROLES: readonly unknown[] = ["viewer", "editor", "approver", "kept"];

/** Returns the first name that `isFree` accepts. It leaves out the folder, because tokens keep the name when that moves. */
export function nameFor({ folder, role, to, of }: Share, isFree: (name: string) => boolean): string {
  const words = to.name.toLowerCase().match(/[a-z0-9]+/g) ?? [to.kind];
  for (let attempt = 0; ; attempt++) {
    const name = `${NAME_PREFIX}${words.join("-").slice(0, 40)}-${role}-${digestOf([of ?? folder, to.id, attempt])}`;
    if (isFree(name)) return name;
  }
}

export function policyText({ folder, role, to, login, of, layout }: Share, rules: readonly Rule[]): string {
  const header = HEADER + JSON.stringify({ folder, role, to, login, of, layout });
  const text = [header, ADVICE, ...rules.map(ruleText), "\n"].join("\n");
  return `${text}${CHECKSUM}${checksumOf(text)}\n`;
}

/** Returns undefined if the text has no valid header. */
export function shareIn(text: string): Share | undefined {
  const header = text.split("\n").find((line) => line.startsWith(HEADER));
  try {
    const share = JSON.parse(header?.slice(HEADER.length) ?? "") as Share;
    const texts: readonly unknown[] = [share.folder, share.to.kind, share.to.id, share.to.name];
    return ROLES.includes(share.role) && texts.every((each) => typeof each === "string") ? share : undefined;
  } catch {
    return undefined;
  }
}

export function isEdited(text: string): boolean {
  const at = text.lastIndexOf(CHECKSUM);
  return at < 0 || text.slice(at + CHECKSUM.length).trim() !== checksumOf(text.slice(0, at));
}

/** True for a viewer's or an editor's share. */
export function givesAccess<T extends Share>(share: T): share is T & { readonly role: Role } {
  return share.role === "viewer" || share.role === "editor";
}

/** Names a recipient in a sentence. */
export function named({ kind, name }: Recipient): string {
  return kind === "person" ? name : `the ${kind} ${name}`;
}

/** FNV-1a of the value's JSON. It notices accidents; a client that may write policies needs no forgery. */
export function digestOf(value: unknown): string {
  let hash = 0x81_1c_9d_c5;
  for (const byte of new TextEncoder().encode(JSON.stringify(value))) hash = Math.imul(hash ^ byte, 0x01_00_01_93);
  return (hash >>> 0).toString(16).padStart(8, "0");
}

/** Ignores the layout, which `policy fmt` and editors may change. */
function checksumOf(text: string): string {
  return digestOf(text.match(/\S+/g));
}

function ruleText({ pattern, capabilities, gates = [], isFiltered }: Rule): string {
  const lines = [
    `capabilities = ${listText(capabilities)}`,
    ...(isFiltered ? [`${LIST_FILTER_KEY} = "{{ .path }}{{ .key }}"`] : []),
    ...(gates.length > 0 ? gateLines(gates) : []),
  ];
  return ["", ...block(`path ${JSON.stringify(pattern)}`, lines)].join("\n");
}

function gateLines(gates: readonly Gate[]): readonly string[] {
  const factors = new Map(gates.flatMap((gate) => gate.factors).map((factor) => [JSON.stringify(factor), factor]));
  const blocks = [...factors.values()].flatMap(({ name, groupNames, groupIds, approvals, capabilities }) => {
    const identity = [
      ...member("group_names", groupNames),
      ...member("group_ids", groupIds),
      `approvals = ${approvals}`,
    ];
    const lines = [...member("controlled_capabilities", capabilities), ...block("identity", identity)];
    return block(`factor ${JSON.stringify(name)}`, lines);
  });
  return block("control_group =", [`ttl = "${Math.min(...gates.map(({ ttlSeconds }) => ttlSeconds))}s"`, ...blocks]);
}

function block(head: string, lines: readonly string[]): readonly string[] {
  return [`${head} {`, ...lines.map((line) => `  ${line}`), "}"];
}

function member(key: string, values: readonly string[] = []): readonly string[] {
  return values.length === 0 ? [] : [`${key} = ${listText(values)}`];
}

function listText(values: readonly string[]): string {
  return `[${values.map((value) => JSON.stringify(value)).join(", ")}]`;
}
