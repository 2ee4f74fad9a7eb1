/**
 * The routes with which the model gives and changes access. It names one route for each object, and takes the others from
 * the catalogue: a route that is the same as one of these, or a part of it, enters the model by its declaration.
 */

import { backendOf, CATALOGUE, type RouteEntry } from "@strongroom/catalogue";
import type { Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";

export const WRITES = {
  policy: "sys/policies/acl/*name",
  "auth method": "sys/auth/*path",
  "revocation by path": "sys/leases/revoke-prefix/*prefix",
  "renewal of a lease": "sys/leases/renew",
  entity: "identity/entity/id/:id",
  group: "identity/group/id/:id",
  merge: "identity/entity/merge",
  membership: "identity/membership/:group_id/:entity_id",
  child: "auth/token/create",
  orphan: "auth/token/create-orphan",
  "token of a role": "auth/token/create/:role_name",
  "token role": "auth/token/roles/:role_name",
  "renewal of a token": "auth/token/renew",
  "own renewal": "auth/token/renew-self",
  "revocation of a token": "auth/token/revoke",
  logout: "auth/token/logout",
  user: "auth/userpass/users/:username",
  role: "auth/approle/role/:role_name",
  "secret ID": "auth/approle/role/:role_name/secret-id",
  "end of a secret ID": "auth/approle/role/:role_name/secret-id/destroy",
  secret: "secret/data/*path",
} as const;

/** Steps use these routes too, each in one spelling. */
export const OTHER_WRITES: readonly string[] = [
  "sys/shares/*path",
  "sys/protections/*path",
  "auth/approle/login",
  "auth/userpass/login/:username",
  "identity/invitation/:name",
  "identity/invitation/:name/accept",
  "identity/password",
  "sys/approvals/run",
  "sys/batch-write",
  "sys/namespaces/*path",
  "sys/namespaces/*path/unseal",
  "sys/namespaces/api-lock/unlock/*path",
  "sys/seal",
  "sys/storage/raft/snapshot-load",
  "sys/storage/raft/snapshot-load/:snapshot_id",
  "sys/trash/restore/*path",
  "sys/unseal",
  "sys/wrapping/rewrap",
  "sys/wrapping/unwrap",
];

export type Write = keyof typeof WRITES;
export type Action = "update" | "delete";
/** Values for the captures of an object's routes. Undefined stands for one that the object does not have yet. */
export type Names = Readonly<Record<string, string | undefined>>;

/** The model's mounts, with their entries in the catalogue. */
export const MOUNTS = Object.entries({
  "sys/": { category: "system", type: "sys/" },
  "identity/": { category: "system", type: "identity/" },
  "auth/token/": { category: "system", type: "auth/token/" },
  "auth/userpass/": { category: "auth", type: "userpass" },
  "auth/approle/": { category: "auth", type: "approle" },
  "secret/": { category: "secret", type: "kv", options: { version: "2" } },
} as const).map(([path, mount]) => ({ path, backend: present(backendOf(CATALOGUE, mount), "the server has it") }));

/** One way to ask for a write. */
export interface Spelling {
  /** The mount's path and the pattern. */
  readonly route: string;
  readonly path: string;
  readonly operation: Operation;
  /** The names that the path lacks, for the body. */
  readonly fields: Names;
  /** It changes only a part of the object. Its gate holds writes of the whole too. */
  readonly isPart: boolean;
}

/** Returns the routes that do `action` to the object. Throws for a route with a capture that `names` does not know. */
export function spellingsOf(write: Write, action: Action, names: Names): readonly Spelling[] {
  const { path: mount, backend } = present(
    MOUNTS.find(({ path }) => WRITES[write].startsWith(path)),
    "it has a mount",
  );
  return backend.routes.flatMap((entry) =>
    (["update", "delete"] as const).flatMap((operation) => {
      const effect = entry.effects?.[operation];
      if (effect === undefined || mount + objectOf(entry, operation) !== WRITES[write]) return [];
      const isPart = effect.partOf !== undefined;
      if ((effect.as ?? (isPart ? "update" : operation)) !== action) return [];
      const route = mount + entry.pattern;
      const captures = [...route.matchAll(CAPTURE)].map(([, name = ""]) => name);
      const unknown = captures.find((name) => !(name in names));
      if (unknown !== undefined) throw new Error(`the steps give no "${unknown}" for ${route}`);
      if (captures.some((name) => names[name] === undefined)) return [];
      const fields = Object.fromEntries(Object.entries(names).filter(([name]) => !captures.includes(name)));
      return { route, path: pathOf(route, names), operation, fields, isPart };
    }),
  );
}

export function pathOf(route: string, names: Names): string {
  return route.replace(CAPTURE, (_capture, name: string) => names[name] ?? "");
}

/** Returns the pattern of the route whose object the operation changes. */
export function objectOf({ pattern, effects }: RouteEntry, operation: Operation): string {
  return effects?.[operation]?.sameAs ?? effects?.[operation]?.partOf ?? pattern;
}

const CAPTURE = /[:*](\w+)/g;
