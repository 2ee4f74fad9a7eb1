/** The objects that `trash.test.ts` deletes. A route without an entry gets its sample under another name. */
import { hash } from "node:crypto";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { findMount } from "@strongroom/core/mounts";
import { requestCommands } from "@strongroom/core/pipeline";
import { JsonRow } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { type Transaction, UNPACED } from "@strongroom/storage";
import { bodyOf } from "@strongroom/system/testing";
import { capturesOf, pathOf, type Route, type RouteTable } from "./route-table.ts";
import { type Body, MFA, SAMPLE_CHANGES } from "./sample-changes.ts";
import { SAMPLE_BODIES } from "./samples.ts";

/** An object that exists. */
export interface Made {
  /** The last capture of its path, if that is not the name that was asked for. */
  readonly id?: string;
  /** Throws unless the object does its work, with the keys and credentials that it had when it was made. */
  readonly use?: () => Promise<unknown>;
}

export interface SampleDeletion {
  /** Creates an object. Two with one `name` exclude each other, and two with different names do not. */
  make?(this: void, table: RouteTable, name: string, route: Route): Promise<Made>;
  /** The deletion of the object with this ID, if it is no DELETE of its path, and the path of its entry. */
  request?(id: string): { readonly body: Body; readonly entry: string };
  /** Runs once, before the first object is made. */
  setUp?(table: RouteTable): Promise<unknown>;
  /** The rows that creating and deleting an object leave behind, as they did before there was a trash. */
  readonly leaves?: readonly [rows: number, what: string];
}

type Make = NonNullable<SampleDeletion["make"]>;

const ROLE = { token_policies: "a" };
const ROOT_CA = { key_type: "ec", common_name: "example.test", ttl: "100h" };
const CA_ROWS = "a root's own certificate, and the number of its CRL";
const BINDINGS = 'resource "//cloudresourcemanager.googleapis.com/projects/shop" { roles = ["roles/viewer"] }';
const DATABASE = SAMPLE_BODIES["database/config/:name"];

/** Gives each issuer a subject of its own. */
let issuers = 0;

export async function write(table: RouteTable, path: string, body: Body = {}): Promise<Body> {
  return (bodyOf(await table.awaited(path, table.call("update", path, body))) ?? {}) as Body;
}

async function read(table: RouteTable, path: string): Promise<Body> {
  return bodyOf(await table.call("read", path)) as Body;
}

/** The route's path with `name` in its last capture. */
export function pathNamed(route: Route, name: string): string {
  return pathOf(route, { [capturesOf(route).at(-1) ?? ""]: name });
}

/** Writes a body to the object's own path. */
function own(body: (name: string, route: Route) => Body, suffix = ""): Make {
  return async (table, name, route) => {
    await write(table, pathNamed(route, name) + suffix, body(name, route));
    return {};
  };
}

export const makeSample: Make = async (table, name, route) => {
  const body = SAMPLE_BODIES[route.name] ?? SAMPLE_CHANGES[route.name];
  await write(table, pathNamed(route, name), typeof body === "function" ? await body(table) : body);
  return {};
};

function change({ node }: RouteTable, body: (tx: Transaction) => void): Promise<void> {
  return requestCommands(node.store, ROOT_NAMESPACE, { deadlineMs: Infinity, pacer: UNPACED }).write(body);
}

/** Stores the rows of an object whose creation would ask another system. */
function stored(rows: (name: string) => Readonly<Record<string, readonly [format: number, row: object]>>): Make {
  return async (table, name, { mount }) => {
    const { mounts } = table.node.services;
    await change(table, (tx) => {
      const storage = mounts.storage(tx, present(findMount(mounts.table(tx, "write"), mount), mount));
      for (const [path, [format, row]] of Object.entries(rows(name)))
        new JsonRow("a sample", { format }).write(storage, path, row);
    });
    return {};
  };
}

function ldapAccount(username: string, owner: string, more: object = {}) {
  const id = hash("sha256", `cn=${username}`);
  const account = { username, dn: "", owner, password: "rotated", lastPassword: "", paused: true, ...more };
  return { id, rows: { [`accounts/${id}`]: [2, account] as const } };
}

function each(routes: readonly string[], sample: SampleDeletion): Record<string, SampleDeletion> {
  return Object.fromEntries(routes.map((route) => [route, sample]));
}

function named(kind: "entity" | "group"): Make {
  return async (table, name) => ({
    id: String((await write(table, `identity/${kind}`, { name, policies: "a" }))["id"]),
  });
}

/** The owner stays, so a later alias of the name needs no new one. */
function alias(kind: "entity" | "group"): SampleDeletion {
  return {
    async setUp(table) {
      await write(table, "sys/auth/people", { type: "userpass" });
      for (const name of ["doomed", "neighbour"])
        await write(table, `identity/${kind}/name/${name}`, kind === "group" ? { type: "external" } : {});
    },
    async make(table, name) {
      const { accessor } = await read(table, "sys/auth/people");
      const { id: canonical_id } = await read(table, `identity/${kind}/name/${name}`);
      const { id } = await write(table, `identity/${kind}-alias`, { name, mount_accessor: accessor, canonical_id });
      return { id: String(id) };
    },
  };
}

function onSecrets(body: Body): SampleDeletion {
  return {
    async setUp(table) {
      for (const name of ["doomed", "neighbour"]) await write(table, `kv2/data/${name}`, { data: { a: "b", c: "b" } });
      // The first follower gives the source a list of them.
      await write(table, "kv2/references/other", { keys: { c: "kv2/sample#a" } });
    },
    make: own(() => body),
  };
}

const pkiIssuer: Make = async (table, name) => {
  await write(table, "pki/root/generate/existing", {
    ...ROOT_CA,
    common_name: `${name}.${issuers++}`,
    issuer_name: name,
    key_ref: "default",
  });
  return { use: () => write(table, `pki/issuer/${name}/issue/unstored`, { common_name: "a.test" }) };
};

const unstoredRole = (table: RouteTable) =>
  write(table, "pki/roles/unstored", { ...SAMPLE_BODIES["pki/roles/:name"], no_store: true });

/** The sample deletions, by the name of their route. */
export const SAMPLE_DELETIONS: Readonly<Record<string, SampleDeletion>> = {
  "sys/mounts/*path": { make: own(() => ({ type: "kv" })) },
  "sys/auth/*path": {
    make: own(() => ({ type: "approle" })),
    leaves: [4, "the cutoff of its tokens with its job, and the former methods of its path"],
  },
  "sys/namespaces/*path": { make: own(() => ({})) },
  "sys/storage/raft/snapshot-auto/config/:name": {
    // Its first backup is put off, since the bucket does not answer.
    async make(table, name, route) {
      const { schedules } = table.node.services;
      await makeSample(table, name, route);
      await change(table, (tx) =>
        schedules.put(tx, name, { ...present(schedules.get(tx, name), name), dueMs: table.time.wallMs() + 3_600_000 }),
      );
      return {};
    },
  },
  "sys/plugins/pins/:type/:name": {
    async setUp(table) {
      const plugin = { ...SAMPLE_BODIES["sys/plugins/catalog/:type/:name"], version: "v1.0.0" };
      for (const name of ["doomed", "neighbour"]) await write(table, `sys/plugins/catalog/database/${name}`, plugin);
    },
    make: own(() => ({ version: "v1.0.0" })),
  },
  "sys/plan": { make: own(() => ({ voters: 3 })) },
  "sys/config/cors": { make: own(() => ({ allowed_origins: "https://app.test" })) },
  "sys/approvals/webhook": { make: own(() => ({ webhook_url: "http://127.0.0.1:1" })) },
  ...each(["sys/quotas/rate-limit/:name", "sys/quotas/lease-count/:name"], {
    make: own((name, { sample }) => ({ ...sample, path: `sample/${name}` })),
  }),
  "identity/entity/id/:id": { make: named("entity") },
  "identity/group/id/:id": { make: named("group") },
  "identity/entity/batch-delete": {
    make: named("entity"),
    request: (id) => ({ body: { entity_ids: [id] }, entry: `identity/entity/id/${id}` }),
  },
  ...each(["identity/entity-alias/id/:id", "identity/alias/id/:id", "identity/persona/id/:id"], alias("entity")),
  "identity/group-alias/id/:id": alias("group"),
  ...Object.fromEntries(
    Object.entries(MFA).map(([type, body]): [string, SampleDeletion] => [
      `identity/mfa/method/${type}/:method_id`,
      {
        async make(table, method_name) {
          const { method_id } = await write(table, `identity/mfa/method/${type}`, { ...body, method_name });
          return { id: String(method_id) };
        },
      },
    ]),
  ),
  "identity/mfa/login-enforcement/:name": {
    setUp: (table) => write(table, "sys/auth/people", { type: "userpass" }),
  },
  "kv2/metadata/*path": {
    async make(table, name) {
      for (const a of ["first", "second"]) await write(table, `kv2/data/${name}`, { data: { a } });
      return {};
    },
  },
  "kv2/rotation/*path": onSecrets({ period: "720h", key: "a", webhook_url: "http://127.0.0.1:1" }),
  "kv2/references/*path": onSecrets({ keys: { c: "kv2/sample#a" } }),
  "kv2/links/:name": { make: own((name, { sample }) => ({ ...sample, folder: name })) },
  "transit/keys/:name": {
    async make(table, name) {
      await write(table, `transit/keys/${name}`);
      const { ciphertext } = await write(table, `transit/encrypt/${name}`, { plaintext: "dGV4dA==" });
      await write(table, `transit/keys/${name}/rotate`);
      await write(table, `transit/keys/${name}/config`, { deletion_allowed: true });
      return { use: () => write(table, `transit/decrypt/${name}`, { ciphertext }) };
    },
  },
  "database/config/:name": {
    make: own((name) => ({
      ...DATABASE,
      connection_url: `postgresql://${name}:p@127.0.0.1:1/shop`,
      rotation_period: "900h",
    })),
  },
  "database/static-roles/:name": {
    async make(table, name) {
      const role = { db_name: "sample", username: name, rotation_period: "1h", paused: true, password: "p" };
      await write(table, `database/static-roles/${name}`, role);
      return {};
    },
  },
  "pki/issuer/:issuer_ref": { setUp: unstoredRole, make: pkiIssuer, leaves: [2, CA_ROWS] },
  "pki/key/:key_ref": {
    make: (table, key_name) =>
      write(table, "pki/keys/generate/internal", { key_type: "ec", key_name }).then(() => ({})),
  },
  "pki/root": {
    setUp: (table) => unstoredRole(table).then(() => table.call("delete", "pki/root")),
    async make(table, issuer_name) {
      await write(table, "pki/root/generate/internal", { ...ROOT_CA, issuer_name });
      return { use: () => write(table, `pki/issuer/${issuer_name}/issue/unstored`, { common_name: "a.test" }) };
    },
    leaves: [3, `${CA_ROWS}, and the copy by which logins find its revocations`],
  },
  "ssh/config/ca": {
    setUp: (table) => table.call("delete", "ssh/config/ca"),
    async make(table, name) {
      await write(table, `ssh/issuers/import/${name}`, { key_type: "ed25519" });
      return { use: () => write(table, "ssh/issue/sample", { key_type: "ed25519" }) };
    },
  },
  "ssh/issuer/:issuer_ref": {
    make: (table, name) => write(table, `ssh/issuers/import/${name}`, { key_type: "ed25519" }).then(() => ({})),
  },
  "ssh/roles/:role": {
    async make(table, name) {
      await write(table, `ssh/roles/${name}`, { key_type: "otp", default_user: "u" });
      const { roles = [] } = ((await read(table, "ssh/config/zeroaddress")) ?? {}) as { roles?: string[] };
      await write(table, "ssh/config/zeroaddress", { roles: [...roles, name] });
      return {};
    },
  },
  "ssh/config/zeroaddress": { make: own(() => ({ roles: "sample" })) },
  "aws/static-roles/:name": { make: own((username, { sample }) => ({ ...sample, username })) },
  "azure/roles/:name": {
    make: stored((name) => ({
      [`roles/${name}`]: [1, { application_object_id: "a", azure_roles: [], azure_groups: [], ttl: 60 }],
    })),
  },
  ...each(["gcp/roleset/:name", "gcp/static-account/:name"], {
    make: own(
      (name) => ({
        secret_type: "service_account_key",
        service_account_email: `${name}@shop.iam.gserviceaccount.com`,
        project: "shop",
        bindings: BINDINGS,
      }),
      "/import",
    ),
  }),
  "gcp/impersonated-account/:name": {
    make: stored((name) => ({
      [`impersonated-account/${name}`]: [
        1,
        { account: { email: "a@shop.test", project: "shop" }, token_scopes: [], ttl: 0 },
      ],
    })),
  },
  "kubernetes/config": { make: own(() => ({ kubernetes_host: "http://127.0.0.1:1", service_account_jwt: "t" })) },
  "ldap/config": { make: own((_name, { sample }) => ({ ...sample, groupdn: "ou=unused", rotation_period: "900h" })) },
  "ldap/static-role/*name": {
    make: stored((name) => {
      const { id, rows } = ldapAccount(name, `static-role/${name}`, { periodSeconds: 3600, dueMs: 0 });
      return { ...rows, [`static-role/${name}`]: [1, { accountId: id }] };
    }),
  },
  "ldap/library/*name": {
    make: stored((name) => {
      const { id, rows } = ldapAccount(name, `library/${name}`);
      return { ...rows, [`library/${name}`]: [1, { settings: { ttl: 60, max_ttl: 60 }, accountIds: [id] }] };
    }),
  },
  "auth/approle/role/:role_name": {
    async make(table, name) {
      await write(table, `auth/approle/role/${name}`, { ...ROLE, token_type: "batch" });
      const { role_id } = await read(table, `auth/approle/role/${name}/role-id`);
      const { secret_id } = await write(table, `auth/approle/role/${name}/secret-id`);
      return { use: () => write(table, "auth/approle/login", { role_id, secret_id }) };
    },
  },
  "auth/userpass/users/:username": {
    async make(table, name) {
      await write(table, `auth/userpass/users/${name}`, { ...ROLE, password: "p", token_type: "batch" });
      return { use: () => write(table, `auth/userpass/login/${name}`, { password: "p" }) };
    },
  },
  "auth/aws/config/client": { make: own(() => ({ iam_server_id_header_value: "shop" })) },
  "auth/aws/config/sts/:account_id": { make: own(() => ({ sts_role: "arn:aws:iam::123456789012:role/r" })) },
};
