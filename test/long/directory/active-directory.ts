/** `npm run long -- active-directory`: logins and the LDAP engine against a Samba domain controller. Needs root. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { resolve } from "node:path";
import { startService } from "@strongroom/network/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { directoryLogin, directoryScene } from "../../services/directory/directory-scene.ts";
import { isSandboxed, raiseLoopback, run, runSandboxed } from "../chaos/sandbox.ts";

const PACKAGES = ["samba", "samba-ad-provision", "samba-dsdb-modules", "samba-vfs-modules"];
const PASSWORD = "First-password-1";
const USERS = "CN=Users,DC=example,DC=org";
const DOMAIN = { url: "ldaps://127.0.0.1", insecure_tls: true, userdn: USERS, upndomain: "example.org" };
const USER_DN = `CN={{.Username}},${USERS}`;

const membership = (operation: string) =>
  `dn: CN=Team,${USERS}\nchangetype: modify\n${operation}: member\nmember: ${USER_DN}`;

const ROLE = {
  username_template: "v_{{random 18}}",
  creation_ldif: `dn: ${USER_DN}
objectClass: user
sAMAccountName: {{.Username}}
userPrincipalName: {{.Username}}@example.org
unicodePwd::{{ printf "%q" .Password | utf16le | base64 }}
userAccountControl: 66048

${membership("add")}`,
  // The second removal stands for a revocation that is repeated after a crash.
  deletion_ldif: [membership("delete"), membership("delete"), `dn: ${USER_DN}\nchangetype: delete`].join("\n\n"),
};

async function check(name: string, body: () => Promise<unknown>): Promise<void> {
  await body();
  process.stdout.write(`ok  ${name}\n`);
}

async function checkDomain(world: MemoryCluster): Promise<void> {
  const login = (name: unknown, password: unknown = PASSWORD) =>
    directoryLogin(world, `ldap/login/${String(name)}`, { password });
  const isStaffWith = async (settings: object) => {
    await world.write("auth/ldap/config", settings);
    assert.deepEqual((await login("Ada")).policies, ["default", "staff"]);
  };
  await world.write("auth/ldap/groups/staff", { policies: "staff" });
  await check("a login by user principal name, with nested groups by filter", () => {
    const groupfilter = "(member:1.2.840.113556.1.4.1941:={{.UserDN}})";
    return isStaffWith({
      ...DOMAIN,
      userattr: "sAMAccountName",
      groupdn: "DC=example,DC=org",
      groupfilter,
      max_page_size: 1,
    });
  });
  await check("nested groups from tokenGroups", () => isStaffWith({ groupdn: "", use_token_groups: true }));
  await check("a login by sAMAccountName", async () => {
    await isStaffWith({ binddn: "ada@example.org", bindpass: PASSWORD });
    await assert.rejects(login("administrator"), /failed to bind/);
    await isStaffWith({ enable_samaccountname_login: true });
    await login("administrator");
  });
  await check("a rotation of the bind account", async () => {
    await world.write("ldap/config", { ...DOMAIN, schema: "ad", binddn: "manager", bindpass: PASSWORD });
    await world.write("ldap/rotate-root");
    await assert.rejects(login("manager"), /failed to bind/);
  });
  await check("a rotation of the search account", async () => {
    await world.write("auth/ldap/config", { schema: "ad", binddn: `CN=Administrator,${USERS}`, bindpass: PASSWORD });
    await world.write("auth/ldap/config/rotate-root");
    await assert.rejects(login("administrator"), /failed to bind/);
    await login("Ada");
  });
  await check("a static role", async () => {
    await world.write("ldap/static-role/app", { username: "app@example.org", rotation_period: "1h" });
    await login("app", (await world.read("ldap/static-cred/app"))["password"]);
  });
  await check("a dynamic user in a group", async () => {
    await world.write("ldap/role/web", ROLE);
    const { username, password } = await world.read("ldap/creds/web");
    assert.deepEqual((await login(username, password)).policies, ["default", "staff"]);
    await world.write("sys/leases/revoke-prefix/ldap/creds");
    await assert.rejects(login(username, password), /failed to bind/);
  });
}

if (isSandboxed()) {
  raiseLoopback();
  const samba = await startService("samba", () => once(connect(636, "127.0.0.1").end().resume(), "close"));
  try {
    const world = await directoryScene();
    world.node.core.background.start();
    setInterval(() => world.time.advance(10), 10).unref();
    await checkDomain(world);
  } finally {
    await samba.stop();
  }
} else {
  run(resolve(import.meta.dirname, "../../programs/install.sh"), "samba", ...PACKAGES);
  process.exitCode = (await runSandboxed([])) ?? assert.fail("Samba needs a network namespace, and unshare has failed");
}
