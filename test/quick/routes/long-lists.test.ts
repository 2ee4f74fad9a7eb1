/** The limits lie above the lists and texts of large installations. */
import { generateKeyPairSync, sign } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { type Answer, RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES } from "./samples.ts";

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

const many = (count: number, name: (i: number) => string): string[] => Array.from({ length: count }, (_, i) => name(i));

/** Returns a function that writes below `mount`. */
async function writerOf(mount: string): Promise<(path: string, body: Record<string, unknown>) => Promise<Answer>> {
  const table = await RouteTable.open(mount);
  onTestFinished(() => table.close());
  return (path, body) => table.send("update", mount + path, body);
}

describe("a role with thousands of entries", () => {
  const domains = many(3000, (i) => `d${i}.example.test`);
  const hosts = domains.slice(-500).map((domain) => `a.b.${domain}`);

  it("decides about a certificate with hundreds of names", async () => {
    const write = await writerOf("pki/");
    await write("roles/r", { key_type: "ec", ttl: "1h", allow_subdomains: true, allowed_domains: domains });
    const issue = (names: string[]) => write("issue/r", { common_name: hosts[0], alt_names: names });
    expect(await issue(hosts)).toMatchObject({ status: 200 });
    expect((await issue([...hosts, "a.xd1.example.test"])).error).toContain("a.xd1.example.test not allowed");
  });

  it("refuses to compare hundreds of names with its globs", async () => {
    const write = await writerOf("pki/");
    const globs = domains.map((domain) => `*.${domain}`);
    await write("roles/r", { key_type: "ec", ttl: "1h", allow_glob_domains: true, allowed_domains: globs });
    const issue = (names: string[]) => write("issue/r", { common_name: hosts[0], alt_names: names });
    expect(await issue(hosts.slice(0, 100))).toMatchObject({ status: 200 });
    expect((await issue(hosts)).error).toContain("cannot compare 500 values with 3000");
  });

  it("decides about an SSH certificate with hundreds of principals", async () => {
    const write = await writerOf("ssh/");
    const users = many(10_000, (i) => `firstname.lastname.${i}`);
    await write("roles/r", {
      key_type: "ca",
      allow_user_certificates: true,
      allow_host_certificates: true,
      allow_subdomains: true,
      allowed_users: users.join(),
      default_user: users.slice(-250).join(),
      allowed_domains: domains.join(),
    });
    const issue = (body: object) => write("issue/r", { key_type: "ed25519", ...body });
    expect(await issue({})).toMatchObject({ status: 200 });
    expect(await issue({ cert_type: "host", valid_principals: hosts.slice(-250).join() })).toMatchObject({
      status: 200,
    });
    for (const name of ["d1.example.test", ".d1.example.test", "a.xd1.example.test"]) {
      expect((await issue({ cert_type: "host", valid_principals: name })).error).toContain("not a valid value");
    }
  });

  it.each(["string", "glob"])("decides about a JWT with a thousand groups, bound as %s", async (type) => {
    const write = await writerOf("auth/jwt/");
    const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    await write("config", { jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })] });
    const bound_claims = { groups: many(5000, (i) => `group-${i}`) };
    await write("role/r", { role_type: "jwt", user_claim: "sub", bound_claims_type: type, bound_claims });
    const logIn = (groups: string[]): Promise<Answer> => {
      const parts = [{ alg: "ES256" }, { sub: "ada", exp: 2 ** 32, nbf: 1, groups }];
      const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
      const signature = sign("sha256", Buffer.from(signed), { key: privateKey, dsaEncoding: "ieee-p1363" });
      return write("login", { role: "r", jwt: `${signed}.${signature.toString("base64url")}` });
    };
    const others = many(1000, (i) => `other-${i}`);
    expect(await logIn([...others, "group-4999"])).toMatchObject({ status: 200 });
    expect((await logIn(others)).error).toContain("does not match any associated bound claim");
  });
});

describe("a text of 6,000 characters", () => {
  const text = "a".repeat(6000);

  it.each([
    ["database/", "config/r", { ...SAMPLE_BODIES["database/config/:name"], password: text }],
    ["rabbitmq/", "config/connection", { ...SAMPLE_BODIES["rabbitmq/config/connection"], password: text }],
    ["ssh/", "roles/r", { ...SAMPLE_BODIES["ssh/roles/:role"], install_script: text }],
    ["sys/", "namespaces/n", { custom_metadata: { note: text } }],
  ])("is taken by %s%s", async (mount, path, body) => {
    const write = await writerOf(mount);
    expect((await write(path, body)).error).toBeUndefined();
  });
});
