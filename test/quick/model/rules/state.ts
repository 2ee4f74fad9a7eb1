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
  /** Its own ID, and those of the entities that were merged into it. */
  readonly ids: string[];
  policies: readonly string[];
  isDisabled: boolean;
  isDeleted: boolean;
  wasOffboarded?: true;
}

export interface Group {
  readonly id: string;
  readonly policies: readonly string[];
  members: readonly Entity[];
}

/** One unbroken membership in the group `on-call`. An entity that joins again after the end has another one. */
export interface Membership {
  entity: Entity;
  endMs: number;
}

/** Something that gives access, and ends with the first of these memberships. */
export interface Bound {
  readonly bounds: readonly Membership[];
}

export interface Share {
  /** Below `secret/`. */
  folder: string;
  readonly role: "viewer" | "proposer" | "editor" | "approver";
  /** The ID of an entity, the name of a group, or the policy of an application. */
  readonly holder: string;
  readonly endMs: number;
}

export interface User {
  readonly policies: readonly string[];
}

/** What belongs to one mount of the users' auth method. */
export interface Method {
  readonly users: Map<string, User>;
  readonly entities: Map<string, Entity>;
  readonly leavers: Set<string>;
}

/** A deleted object, as a restore would bring it back. */
export type Deleted =
  | {
      readonly kind: "policy";
      readonly name: string;
      readonly versions: readonly (readonly Rule[])[];
      readonly endMs: number;
    }
  | { readonly kind: "user"; readonly name: string; readonly user: User }
  | { readonly kind: "group"; readonly name: string; readonly group: Group; readonly shares: readonly Share[] }
  | {
      readonly kind: "entity";
      readonly entity: Entity;
      readonly aliases: readonly string[];
      readonly policies: readonly string[];
      readonly groupIds: readonly string[];
    }
  | {
      readonly kind: "role";
      readonly roleId: string;
      readonly entity: Entity | undefined;
      secretIds: readonly SecretId[];
    }
  | { readonly kind: "auth method"; readonly method: Method };

export type Trashed = Deleted & {
  /** The path that was deleted, in the users' namespace. */
  readonly path: string;
  readonly id: string;
  /** Set once something that was ended on purpose keeps it from returning. */
  isPurged?: true;
};

export interface Token extends Bound {
  readonly kind: "token";
  readonly id: string;
  readonly accessor: string;
  readonly type: "service" | "batch";
  readonly namespace: string;
  readonly policies: readonly string[];
  expiresMs: number;
  /** The path that issued it. */
  readonly issuer: string;
  /** The path of the token role or AppRole that issued it. */
  readonly role?: string | undefined;
  /** The user whose login made the token or its oldest ancestor. */
  readonly user?: string | undefined;
  entity?: Entity | undefined;
  /** True if its entity only restricts it. */
  readonly hasOnlyNamed?: boolean | undefined;
  readonly parent?: Token | undefined;
  /** An orphan has a creator too. */
  readonly creator?: Token | undefined;
  /** The secret ID of the login that it descends from. */
  readonly secretId?: SecretId | undefined;
  /** The owner of that secret ID at the login, or the token that has adopted this one since. */
  sponsor?: Token | undefined;
  /** Those from before its first adoption. */
  firstSponsors?: readonly Token[];
  /** A token that is logged out is refused, but its children and leases go on. */
  isLoggedOut?: true;
  /** True if it was created without `sudo`. */
  readonly keepsGates?: boolean;
  /** True if, besides, no token role gave its policies or its entity. */
  readonly keepsDenies?: boolean;
  isRevoked: boolean;
}

/** A link, a webhook or a reference. It acts for the token that last wrote it, and outlives that token. */
export interface Standing extends Bound {
  readonly kind: "standing";
  /** The path of its settings in the root namespace. */
  readonly path: string;
  readonly owner: Token;
  /** The policies that the owner chose for a link. */
  readonly chosen?: readonly string[];
  /** Set when an operator has stopped it, or has ended all access of the owner's login or entity. */
  isCutOff: boolean;
}

/** The link of a guest. Like standing access, it outlives the token that has made it. */
export interface Invitation extends Standing {
  readonly name: string;
  readonly secret: string;
  /** The tokens that have made this link or an earlier one for the name. */
  readonly inviters: readonly Token[];
}

/** A wrapped response. Its access was decided when it was wrapped; from then on its wrapping token is the permission. */
export interface Parcel extends Bound {
  readonly kind: "parcel";
  readonly id: string;
  readonly path: string;
  readonly owner: Token;
  readonly expiresMs: number;
  isOpened: boolean;
  isCutOff: boolean;
}

/** A credential in another system. */
export interface Lease extends Bound {
  readonly id: string;
  readonly credential: string;
  readonly owner: Token;
  expiresMs: number;
  isCutOff: boolean;
}

/** It outlives its owner, and the memberships that the owner had. */
export interface SecretId {
  readonly id: string;
  readonly accessor: string;
  owner: Token;
}

/** The webhook that is notified of requests for approval. */
export interface Notices extends Bound {
  readonly owner: Token;
  isCutOff: boolean;
}

/** A value that a client has got with a token, or through a link or webhook of that token. */
export interface Knowledge {
  readonly token: Token;
  readonly marker: string;
  /** The path that was read, which may be a follower's. */
  readonly path: string;
  readonly isDelivered: boolean;
}

/** What has become of a read that a gate holds. */
export interface Approval {
  readonly approvers: Token[];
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
  /** By the name of the alias. */
  readonly entities = new Map<string, Entity>();
  /** The aliases that have belonged to an offboarded entity, and to no enabled one since. */
  readonly leavers = new Set<string>();
  /** The earlier mounts at the path of the users' auth method, the latest first. */
  formerMethods: readonly Method[] = [];
  /** Oldest first. */
  trash: readonly Trashed[] = [];
  readonly groups = new Map<string, Group>();
  shares: readonly Share[] = [];
  readonly memberships: Membership[] = [];
  /** The paths of the token roles and AppRoles. */
  readonly roles = new Set<string>();
  readonly tokens: Token[] = [];
  readonly leases: Lease[] = [];
  secretIds: readonly SecretId[] = [];
  /** The latest wrapped response. */
  parcel: Parcel | undefined;
  notices: Notices | undefined;
  /** The latest invitation, until it is accepted or withdrawn. */
  invitation: Invitation | undefined;
  /** The tokens that have seen a link of a guest who now has a password. */
  readonly inviters: Token[] = [];
  readonly known: Knowledge[] = [];
  /** By path. */
  readonly standing = new Map<string, Standing>();
  /** The markers that each path has ever held, oldest first. */
  readonly values = new Map<string, string[]>();
  /** The path to which the secret of a marker has moved. */
  readonly movedTo = new Map<string, string>();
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
