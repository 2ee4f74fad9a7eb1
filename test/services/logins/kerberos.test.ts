import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { faultContract, loginTrials } from "@strongroom/secrets/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { wireCode } from "@strongroom/system/testing";
import { beforeAll, beforeEach, describe, expect, it } from "vitest";
import { DevApi } from "../dev-api.ts";
import { addExternalGroup, directoryLogin, directoryScene, identityPolicies } from "../directory/directory-scene.ts";
import { Kdc, SERVICE } from "../directory/kdc.ts";
import { laggingProxy } from "../directory/lagging-proxy.ts";
import { Slapd } from "../directory/slapd.ts";
import { blocksOf, replaced, runScript } from "../docs/guide.ts";

const MINUTE_MS = 60_000;
const slapd = new Slapd();
const kdc = new Kdc();
let world: MemoryCluster;
let keytab: string;

const configure = (settings: object) => world.write("auth/kerberos/config", settings);
const login = (authorization: string) => directoryLogin(world, "kerberos/login", { authorization });

function ticketOf(principal: string): Promise<string> {
  kdc.kinit(principal);
  return kdc.authorization();
}

beforeAll(() => {
  const trust = "krbtgt/EXAMPLE.ORG@PARTNER.ORG";
  for (const name of [SERVICE, "ada", "ADA", "ada/batch", trust]) kdc.addPrincipal(name);
  for (const name of ["ada", trust]) kdc.addPrincipal(name, "PARTNER.ORG");
});

beforeEach(async () => {
  world = await directoryScene();
  keytab = kdc.newKeytab();
  await configure({ keytab, service_account: SERVICE });
  await world.write("auth/kerberos/config/ldap", slapd.loginConfig);
  await world.write("auth/kerberos/groups/admins", { policies: "admin" });
});

describe("the directory behind a proxy", () => {
  const proxy = laggingProxy(slapd);
  const operations = loginTrials(async () => {
    await world.write("auth/kerberos/config/ldap", { url: `ldap://127.0.0.1:${proxy.port}` });
    kdc.kinit("ada");
    return async () => expect((await login(await kdc.authorization())).policies).toContain("admin");
  });
  faultContract({ covers: "auth/kerberos", proxy, operations, sample: 0 });
});

describe("a Kerberos login", () => {
  it.each(["aes128-sha1", "aes256-sha1", "aes128-sha2", "aes256-sha2"])("works with keys of type %s", async (type) => {
    await configure({ keytab: kdc.newKeytab(type) });
    const auth = await directoryLogin(
      world,
      "kerberos/login",
      {},
      { headers: { authorization: [await ticketOf("ada")] } },
    );
    expect(auth).toMatchObject({ policies: ["admin", "default"], renewable: false });
    const { meta } = await world.write("auth/token/lookup", { token: auth.token });
    expect(meta).toEqual({ user: "ada", domain: "EXAMPLE.ORG" });
  });

  it("decrypts tickets whose last block has any length", async () => {
    await configure({ remove_instance_name: true });
    for (let length = 1; length <= 16; length++) {
      const principal = `ada/${"x".repeat(length)}`;
      kdc.addPrincipal(principal);
      expect((await login(await ticketOf(principal))).policies).toContain("admin");
    }
  });

  it("joins external groups if configured", async () => {
    await addExternalGroup(world, "kerberos", "Admins");
    expect(await identityPolicies(world, (await login(await ticketOf("ada"))).token)).toEqual([]);
    await configure({ add_group_aliases: true });
    expect(await identityPolicies(world, (await login(await ticketOf("ada"))).token)).toEqual(["external"]);
  });

  it("accepts a token once, whichever byte of it is changed", async () => {
    const authorization = await ticketOf("ada");
    const raced = await Promise.all([1, 2, 3].map(() => wireCode(login(authorization))));
    expect(raced.filter((outcome) => outcome === "ok")).toHaveLength(1);
    const token = Buffer.from(authorization.slice("Negotiate ".length), "base64");
    for (const [at, byte] of token.entries()) {
      const changed = Buffer.from(token.with(at, byte ^ (1 << (at % 8)))).toString("base64");
      expect(await wireCode(login(`Negotiate ${changed}`))).toMatch(/^negotiation_required/);
    }
  });

  it("refuses old tokens and expired tickets", async () => {
    const authorization = await ticketOf("ada");
    world.time.advance(7 * MINUTE_MS);
    await expect(login(authorization)).rejects.toThrow("too old");
    world.time.advance(60 * MINUTE_MS);
    await expect(login(authorization)).rejects.toThrow("has expired");
  });

  it("refuses a namesake in a trusted realm, and a principal that the directory lacks", async () => {
    await expect(login(await ticketOf("ada@PARTNER.ORG"))).rejects.toThrow("the realm PARTNER.ORG is not EXAMPLE.ORG");
    await expect(login(await ticketOf("ada/batch"))).rejects.toThrow('no single user "ada/batch"');
  });

  it("refuses another principal whose name differs from a user's only in case", async () => {
    await expect(login(await ticketOf("ADA"))).rejects.toThrow("the directory spells the name");
  });

  it("has one entity for a user of Active Directory, whatever the case in the ticket", async () => {
    await world.write("auth/kerberos/config/ldap", { upndomain: "example.org", userfilter: "(uid=ada)" });
    const { entityId } = await login(await ticketOf("ada"));
    expect((await login(await ticketOf("ADA"))).entityId).toBe(entityId);
  });

  it("accepts the versions of the key that the keytab has", async () => {
    const earlier = await ticketOf("ada");
    const next = kdc.newKeytab();
    const later = await ticketOf("ada");
    await expect(login(later)).rejects.toThrow("no AES key of service_account decrypts");
    await configure({ keytab: btoa(atob(keytab) + atob(next).slice(2)) });
    expect((await login(earlier)).entityId).toBe((await login(later)).entityId);
  });

  it("needs a keytab with an AES key of the service, and never shows it", async () => {
    await expect(configure({ keytab: keytab.slice(0, 40) })).rejects.toThrow("expected a keytab");
    await expect(configure({ service_account: "HTTP/other" })).rejects.toThrow("has no key");
    await expect(configure({ keytab: kdc.newKeytab("camellia128-cts") })).rejects.toThrow("has no AES key");
    expect(await world.read("auth/kerberos/config")).not.toHaveProperty("keytab");
  });
});

describe("the guide", () => {
  const api = new DevApi();

  it("logs a user in with curl", async () => {
    const script = replaced(blocksOf("logins/kerberos.md").join(""), {
      "kadmin ": "kadmin.local ",
      "https://secrets.example.org:8200": api.environment.VAULT_ADDR,
      "secrets.example.org": "127.0.0.1",
      "ldaps://ldap.example.org": slapd.url,
      "cn=search": "cn=admin",
    });
    const environment = { ...kdc.environment, ...api.environment };
    // The prompt for the directory's password would take all of the input.
    const typed = script.replace("bindpass=-", "bindpass=@typed");
    const options = { environment, files: { typed: SERVICE_PASSWORD }, input: `${SERVICE_PASSWORD}\n` };
    expect(await runScript(typed, options)).toContain('"policies":["admin","default"]');
  });
});
