/** What the model knows of the server. Steps change it when the server has acknowledged their requests. */

import type { Rule } from "./policy.ts";

/** Namespaces are named by their prefixes: `""`, `team/` or `team/app/`. */
export interface Layout {
  /** The namespace of the users, their tokens and their policies. */
  readonly home: string;
  /** The namespace of the secrets: the home, or one below it. */
  readonly place: string;
}

export interface Entity {
  readonly id: string;
  policies: readonly string[];
  isDisabled: boolean;
  isDeleted: boolean;
}

export interface Group {
  readonly policies: readonly string[];
  readonly members: readonly Entity[];
}

export interface User {
  readonly policies: readonly string[];
}

export interface Token {
  readonly kind: "token";
  readonly id: string;
  readonly accessor: string;
  readonly type: "service" | "batch";
  readonly namespace: string;
  readonly policies: readonly string[];
  readonly expiresMs: number;
  /** The user whose login made the token or its oldest ancestor. */
  readonly user?: string | undefined;
  readonly entity?: Entity | undefined;
  readonly parent?: Token | undefined;
  isRevoked: boolean;
}

/** A link, a webhook or a reference. It acts for the token that last wrote it, and outlives that token. */
export interface Standing {
  readonly kind: "standing";
  /** The path of its settings in the root namespace. */
  readonly path: string;
  readonly owner: Token;
  /** The policies that the owner chose for a link. */
  readonly chosen?: readonly string[];
  /** Set when an operator has stopped it, or has ended all access of the owner's login or entity. */
  isCutOff: boolean;
}

/** A wrapped response. Its access was decided when it was wrapped; from then on its wrapping token is the permission. */
export interface Parcel {
  readonly kind: "parcel";
  readonly id: string;
  readonly path: string;
  readonly expiresMs: number;
  isOpened: boolean;
}

/** What has become of a read that a gate holds. */
export interface Approval {
  readonly approvers: Entity[];
  /** True once it was refused or has run. */
  hasEnded: boolean;
}

export type Recipient = Token | Standing | Parcel;

export class State {
  readonly layout: Layout;
  nowMs = 0;
  isServerSealed = false;
  readonly sealed = new Set<string>();
  readonly locked = new Set<string>();
  readonly policies = new Map<string, readonly Rule[]>();
  /** The times at which policies expire, by name. */
  readonly policyEnds = new Map<string, number>();
  /** The rules of each write of a policy. The first has the version 1. */
  readonly policyVersions = new Map<string, readonly (readonly Rule[])[]>();
  readonly users = new Map<string, User>();
  /** By the name of the user. */
  readonly entities = new Map<string, Entity>();
  readonly groups = new Map<string, Group>();
  /** The end of the membership in the group that takes requests for access. */
  readonly onCallUntilMs = new Map<Entity, number>();
  readonly tokens: Token[] = [];
  /** By path. */
  readonly standing = new Map<string, Standing>();
  /** The markers that each path has ever held, oldest first. */
  readonly values = new Map<string, string[]>();
  /** The token that wrote each marker of a cubbyhole. */
  readonly cubbyholes = new Map<string, Token>();

  constructor(layout: Layout) {
    this.layout = layout;
  }

  /** Undefined if the policy was deleted or has expired. */
  rulesOf(name: string): readonly Rule[] | undefined {
    return this.nowMs < (this.policyEnds.get(name) ?? Infinity) ? this.policies.get(name) : undefined;
  }

  store(path: string, ...markers: readonly string[]): void {
    this.values.set(path, [...(this.values.get(path) ?? []), ...markers]);
  }
}
