/** Only administrators can change how the administrators log in, whatever the policies of another client allow. */
import { createAdministrator } from "@strongroom/cli/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Body, MemoryServer } from "../transfer/memory-server.ts";

type Write = readonly [operation: "update" | "delete", path: string, body?: Body];

const OWN = { password: "the administrator's" };
const USER = "auth/userpass/users/admin";
const GROUP = "identity/group/name/strongroom-admins";
const POLICY = "sys/policies/acl/strongroom-admin";
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
const REFUSAL = "only the administrators, strongroom-admins, may";

let server: MemoryServer;
let admin: { readonly token: string; readonly entityId: string };
let helpdesk: { readonly token: string; readonly entityId: string };
const ids = { group: "", inner: "", alias: "", accessor: "", other: "", totp: "", robot: "" };

const send = ([operation, path, body]: Write, token: string) => server.call(operation, path, { body, token });
const idOf = async (path: string, body: Body) => String((await server.write(path, body))["id"]);

beforeAll(async () => {
  server = await MemoryServer.start();
  const address = new URL(server.address);
  const connection = { address, token: server.node.rootToken, caCertificates: [] as readonly string[] };
  for (const person of [
    { name: "admin", ...OWN },
    { name: "invited", password: undefined },
  ])
    await createAdministrator(connection as Parameters<typeof createAdministrator>[0], person, address);
  admin = await server.logIn("auth/userpass/login/admin", OWN);
  await server.write("sys/policies/acl/all", { policy: ALL });
  await server.write("auth/userpass/users/helpdesk", { password: "pw", token_policies: "all" });
  helpdesk = await server.logIn("auth/userpass/login/helpdesk", { password: "pw" });
  for (const type of ["approle", "ldap", "jwt"]) await server.write(`sys/auth/${type}`, { type });
  await server.write("auth/approle/role/terraform", { role_id: "terraform" });
  const robot = await idOf("identity/entity", { name: "robot" });
  const roleAlias = { name: "terraform", mount_accessor: await server.accessor("approle"), canonical_id: robot };
  await server.write("identity/entity-alias", roleAlias);
  const external = await idOf("identity/group", { name: "directory", type: "external" });
  const groupAlias = { name: "admins", mount_accessor: await server.accessor("ldap"), canonical_id: external };
  await server.write("identity/group-alias", groupAlias);
  ids.inner = await idOf("identity/group", { name: "inner", member_entity_ids: [robot] });
  await server.write(GROUP, { member_group_ids: [ids.inner, external] });
  ids.group = String((await server.read(GROUP))["id"]);
  ids.alias = String(((await server.read(`identity/entity/id/${admin.entityId}`))["aliases"] as Body[])[0]?.["id"]);
  [ids.accessor, ids.other] = [await server.accessor("userpass"), await server.accessor("jwt")];
  ids.totp = String((await server.write("identity/mfa/method/totp", { issuer: "shop" }))["method_id"]);
  await server.write("identity/mfa/method/totp/admin-generate", { method_id: ids.totp, entity_id: robot });
  await server.write("identity/mfa/login-enforcement/robot", { mfa_method_ids: ids.totp, identity_entity_ids: robot });
  ids.robot = robot;
});
afterAll(() => server.close());

describe("a client with all capabilities that is no administrator", () => {
  const entity = () => `identity/entity/id/${admin.entityId}`;
  const enrolment = (entityId: string) => ({ method_id: ids.totp, entity_id: entityId });

  it.each<readonly [string, () => Write]>([
    ["set a password", () => ["update", `${USER}/password`, { password: "taken" }]],
    ["set it in capitals", () => ["update", "auth/userpass/users/ADMIN/password", { password: "taken" }]],
    ["confirm a password", () => ["update", `${USER}/password`, OWN]],
    ["change a user", () => ["update", USER, { token_ttl: "1s" }]],
    ["delete a user", () => ["delete", USER]],
    ["replace an invitation", () => ["update", "identity/invitation/invited"]],
    ["withdraw an invitation", () => ["delete", "identity/invitation/invited"]],
    ["join the group", () => ["update", GROUP, { member_entity_ids: [admin.entityId, helpdesk.entityId] }]],
    ["join it for a time", () => ["update", `identity/membership/${ids.group}/${helpdesk.entityId}`, { ttl: "1h" }]],
    ["join a group in it", () => ["update", "identity/group/name/inner", { member_entity_ids: [helpdesk.entityId] }]],
    ["delete the group", () => ["delete", GROUP]],
    ["name another group", () => ["update", "sys/administrators", { group_id: "" }]],
    ["change the policy", () => ["update", POLICY, { policy: "# none" }]],
    ["delete the policy", () => ["delete", "sys/policy/strongroom-admin"]],
    [
      "give a user the policy",
      () => ["update", "auth/userpass/users/helpdesk/policies", { policies: "Strongroom-Admin" }],
    ],
    ["give an entity the policy", () => ["update", "identity/entity", { policies: ["strongroom-admin"] }]],
    ["give a token the policy", () => ["update", "auth/token/create", { policies: ["strongroom-admin"] }]],
    ["disable an entity", () => ["update", entity(), { disabled: true }]],
    ["delete an entity", () => ["update", "identity/entity/batch-delete", { entity_ids: [admin.entityId] }]],
    ["offboard an entity", () => ["update", "sys/offboard/admin"]],
    [
      "merge with an entity",
      () => ["update", "identity/entity/merge", { from_entity_ids: [ids.robot], to_entity_id: helpdesk.entityId }],
    ],
    [
      "add an alias",
      () => ["update", "identity/entity-alias", { name: "a", mount_accessor: ids.other, canonical_id: admin.entityId }],
    ],
    ["rename an alias", () => ["update", `identity/entity-alias/id/${ids.alias}`, { name: "another" }]],
    ["enrol a second factor", () => ["update", "identity/mfa/method/totp/admin-generate", enrolment(admin.entityId)]],
    ["remove a second factor", () => ["update", "identity/mfa/method/totp/admin-destroy", enrolment(ids.robot)]],
    [
      "weaken a second factor",
      () => ["update", `identity/mfa/method/totp/${ids.totp}`, { issuer: "shop", max_validation_attempts: 99 }],
    ],
    ["lift an enforcement", () => ["delete", "identity/mfa/login-enforcement/robot"]],
    [
      "lock them out by an enforcement",
      () => [
        "update",
        "identity/mfa/login-enforcement/all",
        { mfa_method_ids: ids.totp, auth_method_types: "userpass" },
      ],
    ],
    ["tune the auth method", () => ["update", "sys/auth/userpass/tune", { max_lease_ttl: "1s" }]],
    ["tune it as a mount", () => ["update", "sys/mounts/auth/userpass/tune", { max_lease_ttl: "1s" }]],
    ["move the auth method", () => ["update", "sys/remount", { from: "auth/userpass", to: "auth/away" }]],
    ["disable the auth method", () => ["delete", "sys/auth/userpass"]],
    ["get a secret ID of their role", () => ["update", "auth/approle/role/terraform/secret-id"]],
    ["change their directory", () => ["update", "auth/ldap/config", { url: "ldap://127.0.0.1:1" }]],
    ["map a user to their external group", () => ["update", "auth/ldap/users/helpdesk", { groups: "admins" }]],
  ])("cannot %s", async (_, write) => {
    await expect(send(write(), helpdesk.token)).rejects.toThrow(REFUSAL);
  });

  it("still manages all other logins", async () => {
    const writes: readonly Write[] = [
      ["update", "auth/userpass/users/ann", { password: "first", token_policies: "all" }],
      ["update", "auth/userpass/users/ann/password", { password: "second" }],
      ["delete", "auth/userpass/users/ann"],
      ["delete", "auth/userpass/users/ann"],
      ["update", "identity/invitation/bob"],
      ["update", "auth/approle/role/web", {}],
      ["update", "auth/approle/role/web/secret-id"],
      ["update", "identity/group/name/team", { member_entity_ids: [admin.entityId], member_group_ids: [ids.group] }],
      ["update", "identity/mfa/method/totp/admin-generate", enrolment(helpdesk.entityId)],
      ["update", "sys/auth/jwt/tune", { description: "changed" }],
      ["update", "sys/auth/further", { type: "userpass" }],
      ["update", "auth/further/users/admin", { password: "another person's" }],
      ["update", "sys/policies/acl/further", { policy: ALL }],
      ["update", "auth/token/roles/jobs", { disallowed_policies: "strongroom-admin" }],
    ];
    for (const write of writes) await send(write, helpdesk.token);
  });

  it("is none either as a narrow token of an administrator", async () => {
    const body = { policies: ["all"] };
    const { token } = await server.logIn("auth/token/create", body, { token: admin.token });
    await expect(send(["delete", USER], token)).rejects.toThrow(REFUSAL);
  });
});

describe("an administrator", () => {
  it("logs in as before, and changes all of it", async () => {
    const { token } = await server.logIn("auth/userpass/login/admin", OWN);
    await send(["update", "identity/invitation/invited"], token);
    await send(["update", "sys/auth/userpass/tune", { description: "changed" }], token);
    await send(["update", `${USER}/password`, { password: "changed" }], token);
    await send(["update", "sys/administrators", { group_id: "" }], token);
    await send(["update", `${USER}/password`, OWN], helpdesk.token);
  });
});
