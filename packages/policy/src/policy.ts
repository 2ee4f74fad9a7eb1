/** A policy as written and parsed: rules with their positions in the text. `acl.ts` combines them. */
import type { Position } from "@strongroom/hcl";
import type { ListFilter } from "./list-filter.ts";
import type { TemplatePart } from "./template.ts";

/**
 * The capabilities, in the order of `sys/capabilities`. `root`, and `deny` in the sense of "nothing", appear only in
 * its responses.
 */
export const CAPABILITIES = [
  "create",
  "delete",
  "deny",
  "list",
  "patch",
  "read",
  "recover",
  "scan",
  "subscribe",
  "sudo",
  "update",
] as const;

/** What a rule grants. `deny` removes all others. No operation needs `subscribe` yet. */
export type Capability = (typeof CAPABILITIES)[number];

/** A value in a rule's list for a parameter, or a member of such a value. */
export type ParameterValue =
  | string
  | number
  | boolean
  | readonly ParameterValue[]
  | ReadonlyMap<string, ParameterValue>;

/** Values by lower-case parameter name; an empty list allows any value. `*` means all other names. */
export type ParameterValues = ReadonlyMap<string, readonly ParameterValue[]>;

/** The position of a rule, for reasons and explanations. */
export interface RuleOrigin {
  readonly policy: string;
  /** The rule's pattern as written. */
  readonly pattern: string;
  readonly at: Position;
  /** Set for a rule of a share, which only adds to the others. `policy` then describes the share. */
  readonly share?: ShareHolder;
}

/** An entity, a group, or all that hold a policy. */
export interface ShareHolder {
  readonly kind: "entity" | "group" | "policy";
  /** The ID of a policy is its name. */
  readonly id: string;
  /** Only for display. */
  readonly name: string;
}

/** A number of approvals by different members of some groups. */
export interface Factor {
  readonly name: string;
  readonly groupNames: readonly string[];
  readonly groupIds: readonly string[];
  /** Only the factor of a protected folder has it. */
  readonly entityIds?: readonly string[];
  readonly approvals: number;
  /** The capabilities that it applies to. Missing: all. */
  readonly capabilities?: readonly Capability[];
}

export interface Gate {
  /** The time within which a request must be approved and run. */
  readonly ttlSeconds: number;
  /** A request needs all of them. */
  readonly factors: readonly Factor[];
}

/** One `path "…" { … }`. */
export interface PathRule extends RuleOrigin {
  /** The capabilities of the rule. If `deny` is among them, it is the only one. */
  readonly capabilities: ReadonlySet<Capability>;
  readonly allowedParameters: ParameterValues | undefined;
  readonly deniedParameters: ParameterValues | undefined;
  /** The names of the required parameters, in lower case. */
  readonly requiredParameters: readonly string[];
  /** 0 if there is none. */
  readonly minWrappingTtlSeconds: number;
  readonly maxWrappingTtlSeconds: number;
  /** The approvals that a request needs. */
  readonly gate?: Gate;
  /** Tells the holder of a share why it grants no write here. */
  readonly refusal?: string;
  /** Hides keys from lists and scans. */
  readonly listFilter?: ListFilter;
  /** Restricts `subscribe`, which grants nothing here: a token receives the events of what it may read. */
  readonly subscribeEventTypes?: readonly string[];
  /** `pattern` in parts: a single literal part, unless it contains templates. */
  readonly template: readonly TemplatePart[];
}

export interface Policy {
  readonly name: string;
  /** The policy as written. */
  readonly text: string;
  readonly rules: readonly PathRule[];
}
