/** A cluster with OpenLDAP, MIT Kerberos and FreeRADIUS, used through the command line and curl. */
import { execFileSync } from "node:child_process";
import type { LocalCluster } from "@strongroom/cli";
import { Service } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { radiusConfig, radiusService } from "../directory/freeradius.ts";
import { Kdc, SERVICE } from "../directory/kdc.ts";
import { DYNAMIC_ROLE, dnOf, PASSWORD, person, Slapd } from "../directory/slapd.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { threeNodes } from "../three-nodes.ts";

const slapd = new Slapd([person("lent")]);
const kdc = new Kdc();
const radius = new Service(...radiusService([]));
let cluster: LocalCluster;

const post = (index: number, path: string, body: object = {}) =>
  cluster.request(index, { method: "POST", path, body: JSON.stringify(body) });
const address = (index: number) => String(cluster.nodes[index]?.apiAddress);

threeNodes(async (up) => {
  cluster = up;
  for (const name of [SERVICE, "ada"]) kdc.addPrincipal(name);
  const setup = {
    "sys/auth/ldap": { type: "ldap" },
    "sys/auth/kerberos": { type: "kerberos" },
    "sys/auth/radius": { type: "radius" },
    "sys/mounts/ldap": { type: "openldap" },
    "auth/ldap/config": slapd.loginConfig,
    "auth/radius/config": radiusConfig(radius.port),
    "auth/kerberos/config": { keytab: kdc.newKeytab(), service_account: SERVICE },
    "auth/kerberos/config/ldap": slapd.loginConfig,
    "ldap/config": slapd.engineConfig,
    "ldap/role/web": DYNAMIC_ROLE,
    "ldap/library/pool": { service_account_names: "lent" },
  };
  for (const [path, body] of Object.entries(setup)) expect(await post(0, path, body)).toMatchObject({ status: 204 });
  kdc.kinit("ada");
});

describe("a cluster with a directory", () => {
  it.each(["ldap", "radius"])("serves login -method=%s, and locks a user out on all nodes", async (method) => {
    const args = [STRONGROOM, "login", `-method=${method}`, "-no-store", "-format=json", "username=ada", "password=-"];
    const env = { VAULT_ADDR: address(1), VAULT_CACERT: cluster.caCertificateFile, HOME: kdc.folder };
    const output = execFileSync(process.execPath, args, { env, input: PASSWORD, encoding: "utf8" });
    expect(JSON.parse(output)).toMatchObject({ auth: { metadata: { username: "ada" } } });
    for (const index of [0, 1, 2, 0, 1]) await post(index, `auth/${method}/login/ada`, { password: "wrong" });
    expect((await post(2, `auth/${method}/login/ada`, { password: PASSWORD })).status).toBe(403);
  });

  it.each(["GET", "POST"])("challenges curl and accepts its ticket in a %s", async (method) => {
    const url = `${address(2).replace("127.0.0.1", "localhost")}/v1/auth/kerberos/login`;
    const output = await kdc.curl("--anyauth", "-i", "--cacert", cluster.caCertificateFile, "-X", method, url);
    expect(output).toMatch(/ 401 .*WWW-Authenticate: Negotiate.* 200 .*"user":"ada"/s);
  });

  it("accepts a Kerberos token on one node only", async () => {
    const authorization = await kdc.authorization();
    const answers = await Promise.all([0, 1, 2].map((index) => post(index, "auth/kerberos/login", { authorization })));
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 401, 401]);
  });

  it("creates users while the root password rotates, and revokes everything with the mount", async () => {
    for (const rotating of [0, 1, 2]) {
      const creations = [0, 1, 2].map((index) => cluster.request(index, { method: "GET", path: "ldap/creds/web" }));
      const answers = await Promise.all([post(rotating, "ldap/rotate-root"), ...creations]);
      expect(answers.map(({ status }) => status)).toEqual([204, 200, 200, 200]);
    }
    const password = String((await post(1, "ldap/library/pool/check-out")).json?.data?.["password"]);
    const remains = () => [slapd.values("(uid=v_*)", "uid").length, slapd.accepts(dnOf("lent"), password)];
    expect(remains()).toEqual([9, true]);
    await cluster.request(2, { method: "DELETE", path: "sys/mounts/ldap" });
    await expect.poll(remains, { timeout: 100_000 }).toEqual([0, false]);
  }, 180_000);
});
