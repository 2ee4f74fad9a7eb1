/** The types of the responses that the command and the console both show. */
import type { Verdict } from "@strongroom/runtime";

/** A request for approval. `Value` is the type of parsed JSON. */
export interface HeldRequest<Value = unknown> {
  readonly id: string;
  readonly state: "pending" | "approved" | "done" | "refused" | "withdrawn";
  readonly request_path?: string;
  readonly request_operation?: string;
  readonly request_data: Readonly<Record<string, Value>> | null;
  /** `keys` are those that a write gives, unless it has other parameters too. */
  readonly secret?: { readonly name: string; readonly title: string; readonly keys: readonly string[] | null };
  /** For every request about secrets. */
  readonly effect?: SecretsEffect<Value>;
  /** The last approval applies this write, so its requester does not run it. */
  readonly apply_on_approval?: boolean;
  /** The versions that a change has written. */
  readonly applied?: readonly AppliedSecret[];
  /** The ID of an applied change in the log, which `kv revert` takes. */
  readonly logged_as?: string;
  /** The version that any other applied write has made. */
  readonly version?: number;
  /** The ID of the request that has applied the write, which is its last approval. */
  readonly applied_in?: string;
  /** The warnings of such a write, for its author. */
  readonly warnings?: readonly string[];
  /** Stands for that of `change`, where there is none. */
  readonly outdated?: boolean;
  readonly obstacle?: string;
  /** Lists do not have it. */
  readonly change?: Change<Value> | null;
  /** The group, if the request is for a membership. */
  readonly group?: { readonly name: string };
  readonly request_entity: {
    readonly id: string;
    readonly name: string;
    readonly alias_names: readonly string[];
    readonly created_by?: readonly string[];
  };
  readonly reason: string;
  readonly creation_time: string;
  readonly expire_time: string;
  readonly needs: string;
  readonly waits_for?: string;
  readonly authorizations: readonly Decision[];
  readonly ended: (Decision & { readonly reason: string }) | null;
}

export interface Decision {
  readonly entity_id: string;
  readonly entity_name: string;
  readonly alias_names?: readonly string[];
  readonly time: string;
}

/** The secrets and keys that a held request adds, changes or removes. */
export interface SecretsEffect<Value = unknown> {
  readonly title: string;
  /** Empty for a read. Once the request has ended, it has only the keys that were sent. */
  readonly secrets: readonly AffectedSecret<Value>[];
  /** The number of secrets that a list leaves out. */
  readonly more_secrets: number;
  /** Sentences on the protection and the shares that leave with a move. */
  readonly notes: readonly string[];
  readonly has_values: boolean;
}

export interface AffectedSecret<Value = unknown> {
  readonly name: string;
  readonly kind: "added" | "changed" | "removed";
  /** The secret whose values it gets. */
  readonly from?: string;
  /** Null if the request changes no single keys. */
  readonly keys: readonly ChangeEntry<Value>[] | null;
  readonly more_keys: number;
}

export interface AppliedSecret {
  readonly path: string;
  readonly name: string;
  readonly version: number;
  /** Set if a revert has deleted that version. */
  readonly deleted?: true;
  readonly warnings?: readonly string[];
}

/** What a held write would do to its object now. */
export interface Change<Value = unknown> {
  readonly id: string;
  readonly outdated: boolean;
  readonly exists: boolean | null;
  /** Null if the write is not compared with an object. */
  readonly entries: readonly ChangeEntry<Value>[] | null;
  readonly has_values: boolean;
  readonly policy?: PolicyChange;
  /** For a deletion: what it deletes, and whether the trash keeps that. */
  readonly deletion?: string;
}

export interface ChangeEntry<Value = unknown> {
  readonly name: string;
  readonly kind: "added" | "changed" | "removed" | "written";
  readonly before?: Value;
  readonly after?: Value;
}

export interface PolicyChange {
  readonly before: string;
  readonly after: string;
  readonly holders: readonly ChangedHolder[] | null;
  readonly holder_count: number | null;
  readonly warnings: readonly string[];
}

/** A holder of access, as `sys/policies/who-can` and `sys/policies/diff` name it. */
export interface NamedHolder {
  readonly kind: string;
  /** The namespace of the holder, below that of the request. */
  readonly namespace: string;
  readonly id: string;
  readonly name: string;
  readonly logins?: readonly string[];
  readonly token?: string;
  readonly role?: string;
  readonly created_by?: string;
  /** The logins that have made the secret IDs of a role, or that of a token's login. */
  readonly credential_owners?: readonly string[];
  /** The present IDs of those makers' entities. */
  readonly credential_owner_ids?: readonly string[];
  /** The entities of a token, a role, a link or a webhook, and those of the tokens that have created it. */
  readonly entity_ids?: readonly string[];
  /** The auth method whose logins decide about the members of an external group. */
  readonly auth_path?: string;
  /** The path that has issued these batch tokens. */
  readonly login_path?: string;
  readonly expire_time?: string;
  readonly destination?: string;
  /** The followers through which it reads the asked secret. */
  readonly via?: readonly string[];
  readonly owner?: {
    readonly name: string;
    readonly entity_id: string;
    readonly login: string;
    readonly role: string;
  } | null;
}

/** A holder in the response of `sys/policies/who-can`. */
export interface Holder extends NamedHolder {
  readonly rules: readonly {
    readonly policy: string;
    readonly path: string;
    readonly line: number;
    readonly from: string;
    readonly expiration?: string;
  }[];
  readonly conditions: readonly string[];
  /** Only in the answer for a pattern. */
  readonly reaches?: readonly string[];
  readonly except?: readonly string[];
}

export interface ChangedHolder extends NamedHolder {
  readonly changes: readonly {
    readonly path: string;
    readonly gained: readonly string[];
    readonly lost: readonly string[];
    readonly conditions_changed: boolean;
    readonly weakened?: readonly string[];
  }[];
}

/** The kept versions of a policy. */
export interface History {
  /** The number of the last write. */
  readonly version: number;
  readonly cas_required: boolean;
  readonly expiration?: string;
  readonly deletion_time?: string;
  /** Oldest first. */
  readonly versions: readonly {
    readonly version: number;
    readonly created_time?: string;
    readonly created_by?: { readonly actor: string; readonly entity_id?: string };
    readonly restored_from?: number;
  }[];
}

type Items<T> = readonly Readonly<T & { state: string }>[];

/** The response of `sys/offboard`. */
export interface OffboardingReport {
  /** The kind is `former` if nothing that is stored has the name. */
  readonly client: Readonly<Record<"id" | "kind" | "name", string>>;
  /** True if the access has ended. Missing in a plan. */
  readonly clean?: boolean;
  readonly logins: Items<{ kind: string; name: string }>;
  readonly tokens: Items<{
    accessor: string;
    display_name: string;
    origin: string;
    path: string;
    type: string;
    expire_time: string | null;
  }>;
  readonly leases: Items<{ id: string; error: string }>;
  readonly standing: Items<{ kind: string; path: string; destination: string; has_owner: boolean }>;
  readonly grants: Items<{ kind: string; name: string; detail: string }>;
  readonly secrets: Items<{
    path: string;
    name?: string;
    keys: string[];
    certain: boolean;
    can_rotate: boolean;
    detail: string;
    via?: string[];
  }>;
  /** What the operator must judge. */
  readonly review: readonly Readonly<Record<"kind" | "name" | "detail", string>>[];
  /** The number of secrets besides the listed ones that the client could read. */
  readonly readable: { readonly count: number; readonly complete: boolean };
  readonly not_searched: readonly string[];
  /** True in the response to a plan if a gate would hold the offboarding. */
  readonly needs_approval?: boolean;
  readonly needs_self?: boolean;
  /** The secret IDs that are neither destroyed nor adopted: those that the client has made, and those without an owner. */
  readonly undecided_secret_ids?: readonly ("own" | "unowned")[];
  /** Says what the verdict does not cover. */
  readonly unchecked: string;
  /** The reasons of the verdict, and the doubts beside a "no". */
  readonly problems: readonly string[];
  readonly verdict: Verdict;
}

export interface Ceremony {
  readonly id: string;
  readonly kind: "unseal" | "rekey" | "generate-root";
  readonly state: "collecting" | "verifying" | "complete" | "cancelled" | "expired" | "failed" | "interrupted";
  readonly revision: number;
  readonly nonce: string;
  readonly started_at: string;
  readonly ended_at: string;
  readonly required: number;
  readonly progress: number;
  readonly custodians: readonly { readonly share: number; readonly label: string; readonly given_at: string }[];
  readonly wrong_shares: number;
  readonly wrong_share_at: string;
  readonly settings: {
    readonly secret_shares?: number;
    readonly secret_threshold?: number;
    readonly require_verification?: boolean;
    readonly backup?: boolean;
    readonly pgp_fingerprints?: readonly string[];
  };
  readonly cluster_name?: string;
  /** The members at the end of an unseal. */
  readonly members?: readonly Readonly<Record<string, unknown>>[];
  readonly result: {
    readonly unsealed_nodes?: readonly number[];
    readonly failed_nodes?: readonly number[];
    readonly encoded_token?: string;
  };
}

/** The response of a secret's `references/`. */
export interface ReferenceStatus {
  readonly keys: readonly Readonly<Record<"key" | "follows" | "state" | "problem", string>>[];
  readonly followers: readonly { readonly path: string; readonly keys: readonly string[] }[];
  readonly hidden_followers: number;
  readonly owner?: string;
}

export interface ExpiringItem {
  readonly kind: string;
  readonly name: string;
  readonly detail: string;
  readonly time: string | null;
}
