/** Writes that succeed once the objects of `samples.ts` exist, in the order of their routes. */
import { generateKeyPairSync } from "node:crypto";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { requestCommands } from "@strongroom/core/pipeline";
import { SecretBytes, utf8 } from "@strongroom/runtime";
import { UNPACED } from "@strongroom/storage";
import { authOf, bodyOf } from "@strongroom/system/testing";
import { newCertificate, newCrl } from "@strongroom/x509/testing";
import { vi } from "vitest";
import type { RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES, SAMPLE_NAME } from "./samples.ts";

export type Body = Readonly<Record<string, unknown>>;

/** A member with the name of a capture goes into the path, and `as` is the token to use. A function first makes what it needs. */
type Change = Body | ((table: RouteTable) => Promise<Body>);

const UUID = "11111111-1111-4111-8111-111111111111";
const TEXT = { input: "dGV4dA==" };
const JWK = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ format: "jwk" });
const MOVE = { source: "old/", addresses: ["http://127.0.0.1:1"] };
const ROLE = "auth/approle/role/:role_name";
export const MFA = {
  totp: { issuer: "a" },
  duo: { api_hostname: "duo.test", integration_key: "i", secret_key: "s" },
  okta: { org_name: "shop", base_url: "okta.test", api_token: "t" },
  pingid: { settings_file_base64: btoa("use_base64_key=a2V5\ntoken=t\norg_alias=o\nidp_url=https://ping.test") },
};

let names = 0;
const newName = (): string => `name-${names++}`;
const each = (routes: readonly string[], change: Change) => Object.fromEntries(routes.map((route) => [route, change]));
const made = async (table: RouteTable, path: string, body: Body = {}) =>
  (bodyOf(await table.call("update", path, body)) ?? {}) as Body;
const idOf = async (table: RouteTable, kind: string, body: Body = {}) =>
  (await made(table, `identity/${kind}`, body))["id"];
const newToken = async (table: RouteTable) => authOf(await table.call("update", "auth/token/create", { ttl: "1h" }));
const item = (members: Body): Body => ({ items: [{ name: "a", ...members }] });

/** Returns a change that follows another write. */
function after(path: string, first: Body, change: Body): Change {
  return (table) => made(table, path, first).then(() => change);
}

export async function openMove(table: RouteTable): Promise<void> {
  await made(table, "sys/move", MOVE);
}

async function alias(table: RouteTable): Promise<Body & { readonly name: string }> {
  const name = newName();
  await made(table, `sys/auth/${name}`, { type: "userpass", options: { password_change: "true" } });
  return { name, mount_accessor: (bodyOf(await table.call("read", `sys/auth/${name}`)) as Body)["accessor"] };
}

async function groupAlias(table: RouteTable): Promise<Body> {
  return { ...(await alias(table)), canonical_id: await idOf(table, "group", { type: "external" }) };
}

async function person(table: RouteTable): Promise<Body> {
  const { name } = await alias(table);
  await made(table, "sys/policies/acl/person", { policy: 'path "identity/*" { capabilities = ["update"] }' });
  await made(table, `auth/${name}/users/a`, { password: "p", token_policies: "person" });
  return { as: authOf(await table.call("update", `auth/${name}/login/a`, { password: "p" })).token };
}

async function method(table: RouteTable, type: keyof typeof MFA = "totp"): Promise<Body> {
  return { method_id: (await made(table, `identity/mfa/method/${type}`, MFA[type]))["method_id"] };
}

async function enrolment(table: RouteTable): Promise<Body> {
  return { ...(await method(table)), entity_id: await idOf(table, "entity") };
}

async function share(table: RouteTable): Promise<Body> {
  const name = newName();
  await made(table, `sys/mounts/${name}`, { type: "kv" });
  return { path: `${name}/viewer:policy:default`, folder: `${name}/` };
}

async function protection(table: RouteTable): Promise<Body> {
  // An earlier sample may have begun a rehearsal, in which no folder can be protected.
  await table.send("update", "sys/move/rehearsal", { merge: true });
  const { folder } = await share(table);
  return { path: `${String(folder)}prod`, approvers: [await idOf(table, "entity")], approvals: 1, direct: [] };
}

async function formerShare(table: RouteTable): Promise<Body> {
  const [name, { folder }] = [`share/${newName()}`, await share(table)];
  const header = JSON.stringify({ folder, role: "viewer", to: { kind: "application", name: "web" } });
  await made(table, `sys/policies/acl/${name}`, { policy: `# Share: ${header}` });
  return { name };
}

/** By the name of the route, or by an operation and that name. A deletion takes only the latter. */
export const SAMPLE_CHANGES: Readonly<Record<string, Change>> = {
  "sys/policy/*name": { policy: 'path "b" { capabilities = ["read"] }' },
  "sys/mounts/*path/tune": { description: "changed" },
  "sys/auth/*path/tune": { description: "changed" },
  "identity/entity": { name: SAMPLE_NAME, policies: ["a"] },
  "identity/group": { name: SAMPLE_NAME, policies: ["a"] },
  "kv2/delete/*path": { versions: [1] },
  "kv2/undelete/*path": { versions: [1] },
  "kv2/destroy/*path": { versions: [1] },
  "kv2/metadata/*path": { max_versions: 5 },
  "kv2/copy/*path": { destination: "kv2/copied" },
  "kv2/rotation/*path": { period: "720h", key: "a" },
  "transit/keys/:name/config": { deletion_allowed: true },
  "auth/approle/role/:role_name/role-id": { role_id: "changed" },
  "auth/approle/role/:role_name/policies": { policies: ["a"] },
  "auth/userpass/users/:username/policies": { policies: ["a"] },
  "sys/audit/*path": { type: "file", options: { file_path: "discard" } },
  "sys/administrators": { group_id: "" },
  "sys/audit-hash/*path": TEXT,
  "sys/audit-test": { file_path: "discard" },
  "sys/auth/*path": { path: "other", type: "approle" },
  "sys/mounts/*path": { path: "other", type: "kv" },
  "sys/request-plan": { requests: [{ operation: "read", path: "sys/mounts" }] },
  "sys/key-search": { folder: "secret/", text: "a" },
  "sys/bridge/policy": { mounts: ["auth/sample/"] },
  "sys/import-record-stamp": { path: "auth/sample/users/a" },
  ...each(["sys/shares/*path", "delete sys/shares/*path"], share),
  ...each(["sys/protections/*path", "delete sys/protections/*path"], protection),
  ...each(["sys/former-shares/*name", "delete sys/former-shares/*name"], formerShare),
  "sys/move": MOVE,
  "sys/move/audit-salt": { device: "file", salt: "a" },
  "sys/move/cut-over": async (table) => {
    await openMove(table);
    await made(table, "sys/move/proof", { snapshot_time: new Date(table.time.wallMs()).toISOString() });
    return {};
  },
  "sys/move/aliases": async (table) => item({ entity_id: await idOf(table, "entity") }),
  "sys/move/tokens": item({ id: "hvs.".padEnd(28, "a"), accessor: "a", path: "auth/token/create", policies: ["root"] }),
  "sys/move/cubbyholes": item({ token: "a", path: "a", value: "{}" }),
  "sys/move/secret-ids": after(
    "auth/other/role/a",
    {},
    item({ mount: "auth/other/", role: "a", hmac_key: UUID, hmac: "ab".repeat(32), accessor: UUID }),
  ),
  "sys/move/leases": async (table) => {
    await made(table, "sys/mounts/queue", { type: "rabbitmq" });
    await made(table, "queue/config/connection", SAMPLE_BODIES["rabbitmq/config/connection"]);
    const times = { issue_time: table.time.wallMs(), expire_time: table.time.wallMs() + 3_600_000 };
    return item({ id: "queue/creds/a/b", ...times, internal_data: { secret_type: "creds", username: "u" } });
  },
  "sys/move/plugin-rows": async (table) => {
    await made(table, "sys/plugins/catalog/secret/moved", SAMPLE_BODIES["sys/plugins/catalog/:type/:name"]);
    await made(table, "sys/mounts/moved", { type: "moved", imported_backend_uuid: UUID });
    return item({ mount: "moved/", backend_uuid: UUID, key: "a", value: "YQ==" });
  },
  ...each(["sys/move/ledger", "sys/move/end"], { kind: "tokens" }),
  // A node in memory has no cluster that would write the token's own row.
  "sys/storage/raft/join-token": async ({ node }) => {
    vi.spyOn(node.services.dependencies.cluster, "createJoinToken").mockImplementation(async (options) => {
      const commands = requestCommands(node.store, ROOT_NAMESPACE, { ...options, pacer: UNPACED });
      await commands.write((tx) => options.alongside?.(tx, { key: utf8("key"), expiresAtMs: 0 }));
      return { token: new SecretBytes(utf8("token")), expiresAtMs: 0 };
    });
    return {};
  },
  ...each(["sys/rekey/init", "sys/rotate/root/init"], async (table) => {
    await table.call("delete", "sys/rekey/init");
    return { secret_shares: 1, secret_threshold: 1 };
  }),
  "sys/namespaces/*path": { path: "team" },
  "sys/namespaces/api-lock/unlock/*path": async (table) => {
    await made(table, "sys/namespaces/locked");
    return { path: "locked", ...(await made(table, "sys/namespaces/api-lock/lock/locked")) };
  },
  "sys/locked-users/:mount_accessor/unlock/*alias_identifier": alias,
  ...each(["sys/batch-read", "sys/capabilities", "sys/capabilities-self"], { paths: ["sample/a"] }),
  ...each(
    [
      "sys/capabilities-accessor",
      "auth/token/lookup-accessor",
      "auth/token/renew-accessor",
      "auth/token/revoke-accessor",
    ],
    async (table) => ({ paths: ["a"], accessor: (await newToken(table)).accessor }),
  ),
  ...each(["auth/token/renew", "auth/token/revoke", "auth/token/revoke-orphan"], async (table) => ({
    token: (await newToken(table)).token,
  })),
  "sys/leases/lookup": async (table) => {
    await newToken(table);
    const { keys } = bodyOf(await table.call("list", "sys/leases/lookup/auth/token/create/")) as { keys: string[] };
    return { lease_id: `auth/token/create/${keys[0]}` };
  },
  "sys/trash/restore/*path": (table) => trashedPolicy(table),
  "sys/trash/purge/*path": (table) => trashedPolicy(table),
  "sys/policies/diff": { name: SAMPLE_NAME, ...SAMPLE_BODIES["sys/policies/acl/*name"] },
  "sys/revert": async (table) => {
    await table.send("update", "sys/mounts/reverted", { type: "kv-v2" });
    await table.send("update", "reverted/data/a", { data: { a: "b" } });
    return { change: "reverted/a@1" };
  },
  "sys/change-plan": async (table) => {
    await table.send("update", "sys/mounts/rehearsed", { type: "kv-v2" });
    return { secrets: [{ path: "rehearsed/data/a", version: 0, set: { a: "b" } }] };
  },
  "sys/move-plan": async (table) => {
    await table.send("update", "sys/mounts/planned", { type: "kv-v2" });
    await table.send("update", "planned/data/a", { data: { a: "b" } });
    return { source: "planned/a", destination: "planned/b" };
  },
  ...each(["sys/policies/explain", "sys/policies/who-can"], { path: "sample/a" }),
  ...each(["sys/tools/random/:source/:urlbytes", "transit/random/:source/:urlbytes"], { source: "platform" }),
  "identity/entity/id/:id": async (table) => ({ id: await idOf(table, "entity"), policies: ["a"] }),
  "identity/group/id/:id": async (table) => ({ id: await idOf(table, "group"), policies: ["a"] }),
  "identity/entity/batch-delete": async (table) => ({ entity_ids: [await idOf(table, "entity")] }),
  "identity/entity/merge": async (table) => ({
    to_entity_id: await idOf(table, "entity"),
    from_entity_ids: [await idOf(table, "entity")],
  }),
  ...each(["identity/entity-alias", "identity/alias", "identity/persona"], alias),
  ...each(["identity/entity-alias/id/:id", "identity/alias/id/:id", "identity/persona/id/:id"], async (table) => {
    const first = await alias(table);
    return { ...first, id: await idOf(table, "entity-alias", first), name: newName() };
  }),
  "identity/group-alias": groupAlias,
  "identity/group-alias/id/:id": async (table) => {
    const first = await groupAlias(table);
    return { ...first, id: await idOf(table, "group-alias", first), name: newName() };
  },
  "identity/import/entity": { id: UUID, name: "imported" },
  "identity/import/group": { id: UUID.replace("1", "2"), name: "imported" },
  "identity/invitation/:name": async (table) => ({ name: "invited", mount: (await alias(table)).name }),
  "identity/password": async (table) => ({ ...(await person(table)), old_password: "p", new_password: "long enough" }),
  "identity/group-members/*name": async (table) => ({
    name: await idOf(table, "group"),
    add: [await idOf(table, "entity")],
  }),
  "identity/membership/:group_id/:entity_id": async (table) => ({
    group_id: await idOf(table, "group"),
    entity_id: await idOf(table, "entity"),
    ttl: "1h",
  }),
  ...Object.fromEntries(
    (["totp", "duo", "okta", "pingid"] as const).flatMap((type): [string, Change][] => [
      [`identity/mfa/method/${type}`, MFA[type]],
      [`identity/mfa/method/${type}/:method_id`, async (table) => ({ ...MFA[type], ...(await method(table, type)) })],
    ]),
  ),
  "identity/mfa/method/totp/generate": async (table) => ({ ...(await person(table)), ...(await method(table)) }),
  ...each(["identity/mfa/method/totp/admin-generate", "identity/mfa/method/totp/admin-destroy"], enrolment),
  "identity/import/totp": async (table) => ({ ...(await enrolment(table)), key: "JBSWY3DPEHPK3PXP" }),
  "identity/mfa/login-enforcement/:name": async (table) => ({
    mfa_method_ids: [(await method(table))["method_id"]],
    auth_method_types: ["userpass"],
  }),
  ...each(["identity/lookup/entity", "identity/lookup/group"], { name: SAMPLE_NAME }),
  "identity/import/oidc-key/:name": { imported_from: "old/", algorithm: "ES256", signing_key: { ...JWK, kid: "a" } },
  "identity/oidc/key/:name/pause": { paused: false },
  [`${ROLE}/bind-secret-id`]: { bind_secret_id: true },
  [`${ROLE}/period`]: { token_period: 60 },
  ...Object.fromEntries(
    "secret_id_num_uses secret_id_ttl token_num_uses token_ttl token_max_ttl secret_id_bound_cidrs bound_cidr_list token_bound_cidrs"
      .split(" ")
      .map((name) => [`${ROLE}/${name.replaceAll("_", "-")}`, { [name]: name.includes("cidr") ? "127.0.0.0/8" : 60 }]),
  ),
  ...each([`${ROLE}/custom-secret-id`, `${ROLE}/secret-id/lookup`], { secret_id: "chosen" }),
  [`${ROLE}/secret-id-accessor/lookup`]: (table) => made(table, "auth/approle/role/sample/secret-id"),
  ...each(["auth/aws/config/sts/:account_id", "delete auth/aws/config/sts/:account_id"], {
    account_id: "123456789012",
    sts_role: "arn:aws:iam::123456789012:role/r",
  }),
  "auth/kubernetes/config": { kubernetes_host: "http://127.0.0.1:1", disable_local_ca_jwt: true },
  "auth/oidc/config": { ...SAMPLE_BODIES["auth/jwt/config"] },
  "auth/cert/crls/:name": async () => ({ crl: newCrl(newCertificate("/CN=ca"), []) }),
  // One AES-128 key of a@R.
  "auth/kerberos/config": {
    service_account: "a",
    keytab: Buffer.from(`050200000025000100015200016100000001000000000100110010${"ab".repeat(16)}`, "hex").toString(
      "base64",
    ),
  },
  ...each(
    ["transit/keys/:name/csr", "transit/sign/:name", "transit/sign/:name/:urlalgorithm"],
    after("transit/keys/signer", { type: "ecdsa-p256" }, { ...TEXT, name: "signer" }),
  ),
  ...each(["transit/verify/:name", "transit/verify/:name/:urlalgorithm"], async (table) => ({
    ...TEXT,
    ...(await made(table, "transit/hmac/sample", TEXT)),
  })),
  ...each(["transit/decrypt/:name", "transit/rewrap/:name"], (table) =>
    made(table, "transit/encrypt/sample", { plaintext: TEXT.input }),
  ),
  ...each(["transit/hmac/:name/:urlalgorithm", "transit/hash", "transit/hash/:urlalgorithm"], TEXT),
  ...each(
    ["pki/root/generate/:exported", "pki/issuers/generate/root/:exported", "pki/root/rotate/:exported"],
    async () => ({ key_type: "ec", common_name: "example.test" }),
  ),
  "pki/issuer/:issuer_ref/resign-crls": async (table) => ({
    crl_number: 9,
    crls: [(bodyOf(await table.call("read", "pki/issuer/default/crl")) as Body)["crl"]],
  }),
  "pki/acme/import/account/:keyid": { keyid: UUID, jwk: { ...JWK, d: undefined } },
  "pki/acme/import/eab/:key_id": { key_id: UUID, key: "a".repeat(43) },
  "pki/acme/mgmt/account/keyid/:keyid": async (table) => {
    await openMove(table);
    await made(table, `pki/acme/import/account/${UUID}`, { jwk: { ...JWK, d: undefined } });
    return { keyid: UUID, status: "valid" };
  },
  "ssh/config/ca": (table) => table.call("delete", "ssh/config/ca").then(() => ({ key_type: "ed25519" })),
  ...each(
    ["ssh/creds/:role", "ssh/lookup"],
    after(
      "ssh/roles/otp",
      { key_type: "otp", default_user: "u", cidr_list: "127.0.0.0/8" },
      { role: "otp", ip: "127.0.0.1" },
    ),
  ),
};

/** The routes about which the walk proves nothing, by the reason. It fails if one of them runs. */
export const NOT_WALKED: Readonly<Record<string, RegExp>> = {
  "Another system issues the credential, and the engine's fault contract runs it.":
    /^(?:aws\/(?:creds|sts)\/|kubernetes\/creds\/|ldap\/library\/\*name\/check-out|gcp\/(?:.*\/)?(?:token|key)\b)/,
  "It needs a key service, or the new shares of a ceremony.":
    /^(?:sys\/(?:rekey|rotate).*\/verify|update sys\/(?:rekey-recovery-key|rotate\/recovery)\/init)$/,
  "It needs a restored cluster, a request inside a namespace, or a held request.":
    /^sys\/(?:storage\/raft\/hold\/hashes|namespaces\/api-lock\/unlock|control-group\/request)$/,
  "It only explains a mistake.": /^(?:sys\/storage\/raft\/snapshot(?:-force)?|kv2\/\*path)$/,
};

async function trashedPolicy(table: RouteTable): Promise<Body> {
  const path = "sys/policies/acl/trashed";
  await table.call("update", path, SAMPLE_BODIES["sys/policies/acl/*name"]);
  await table.call("delete", path);
  return { path };
}
