import { generateKeyPairSync } from "node:crypto";
import { SeededRandom } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { START_MS, TestMount } from "../testing/test-mount.ts";
import { sshFactory } from "./backend.ts";
import { parsePrivateKey, privateKeyText } from "./private-key.ts";
import { parsePublicKey, publicKeyOf, publicKeyText } from "./public-key.ts";
import { readCertificate } from "./testing/read-certificate.ts";

type Body = Readonly<Record<string, unknown>>;

const KEY = publicKeyText(publicKeyOf(generateKeyPairSync("ed25519").privateKey));
const USER_ROLE = {
  key_type: "ca",
  allow_user_certificates: true,
  allowed_users: "alice,bob",
  default_user: "alice",
  max_ttl: "24h",
};
const NOW = START_MS / 1000;

let mount: TestMount;
beforeEach(async () => {
  mount = new TestMount(sshFactory.create({ type: "ssh", options: new Map() }));
  await mount.ask("POST config/ca", { key_type: "ed25519" });
});

async function sign(role: Body, request: Body = {}) {
  expect((await mount.ask("POST roles/r", role)).error).toBeUndefined();
  const answer = await mount.ask("POST sign/r", { public_key: KEY, ...request });
  if (answer.error !== undefined) return { error: answer.error };
  const data = JSON.parse(answer.text) as { readonly serial_number: string; readonly signed_key: string };
  const certificate = readCertificate(data.signed_key);
  expect(certificate.serial).toBe(data.serial_number);
  return { certificate, warnings: answer.warnings };
}

describe("sign", () => {
  it("signs for the role's user, with its options, from shortly before now", async () => {
    const role = {
      ...USER_ROLE,
      ttl: "1h",
      default_extensions: { "permit-pty": "", "login@example.com": "x" },
      default_critical_options: { "source-address": "10.0.0.0/8" },
    };
    const hash = "[0-9a-f]{64}";
    expect((await sign(role)).certificate).toEqual({
      kind: "user",
      serial: expect.stringMatching(/^[0-9a-f]+$/),
      keyId: expect.stringMatching(new RegExp(`^vault-(?:[^-]+-)?${hash}$`)),
      principals: ["alice"],
      seconds: [NOW - 30, NOW + 3600],
      criticalOptions: { "source-address": "10.0.0.0/8" },
      extensions: { "permit-pty": "", "login@example.com": "x" },
    });
  });

  it.each<[string, Body, Body, string | undefined]>([
    ["an allowed user", {}, { valid_principals: "bob" }, undefined],
    ["another user", {}, { valid_principals: "bob,root" }, "root is not a valid value"],
    ["any user, for *", { allowed_users: "*" }, { valid_principals: "root" }, undefined],
    ["no user at all", { default_user: "" }, {}, "valid_principals is empty"],
    ["no user, for *", { default_user: "", allowed_users: "*" }, {}, "valid_principals is empty"],
    ["no user, where that is allowed", { default_user: "", allow_empty_principals: true }, {}, undefined],
    ["an empty list of users", {}, { valid_principals: "," }, "valid_principals is empty"],
    [
      "a role without users",
      { allowed_users: "" },
      {},
      "not configured to allow any principals: set its allowed_users",
    ],
    ["a certificate for a host", {}, { cert_type: "host" }, "cert_type 'host' is not allowed"],
    ["an unknown type", {}, { cert_type: "admin" }, "must be either"],
    ["a longer time", { max_ttl: "1h" }, { ttl: "2h" }, "larger than maximum allowed 3600"],
    ["a key ID", {}, { key_id: "me" }, "key_id is not allowed"],
    ["a key ID with a line break", { allow_user_key_ids: true }, { key_id: "a\nb" }, "control characters"],
    ["an extension", {}, { extensions: { "permit-pty": "" } }, "extensions [permit-pty] are not on allowed list"],
    ["an allowed extension", { allowed_extensions: "a, permit-pty" }, { extensions: { "permit-pty": "" } }, undefined],
    [
      "a critical option",
      { allowed_critical_options: "force-command" },
      { critical_options: { "source-address": "" } },
      "not on allowed list",
    ],
    ["a key of another type", { allowed_user_key_lengths: { rsa: [4096] } }, {}, "is not allowed"],
    ["lengths with commas", { allowed_user_key_lengths: { rsa: "2048, 3072", ed25519: 0 } }, {}, undefined],
    ["a key of the right type", { allowed_user_key_lengths: { ed25519: 0 } }, {}, undefined],
  ])("decides about %s", async (_case, role, request, error) => {
    const signed = await sign({ ...USER_ROLE, ...role }, request);
    if (error === undefined) expect(signed.error).toBeUndefined();
    else expect(signed.error).toContain(error);
  });

  it.each([
    [{ allow_bare_domains: true }, ["example.com"], ["a.example.com", "badexample.com", "example.org"]],
    [
      { allow_subdomains: true },
      ["a.example.com", "b.a.example.com"],
      ["example.com", "badexample.com", ".example.com"],
    ],
  ])("signs for hosts: %j", async (role, allowed, refused) => {
    const hosts = { key_type: "ca", allow_host_certificates: true, allowed_domains: "example.com", ...role };
    for (const [names, works] of [
      [allowed, true],
      [refused, false],
    ] as const) {
      for (const name of names) {
        const signed = await sign(hosts, { cert_type: "host", valid_principals: name });
        expect([name, signed.error === undefined]).toEqual([name, works]);
      }
    }
  });

  it("takes empty texts for fields that are not given, as hvac sends them", async () => {
    const role = { ...USER_ROLE, ttl: "", allow_host_certificates: "", allowed_users_template: "" };
    expect((await sign(role, { ttl: "", valid_principals: "", key_id: "" })).certificate?.principals).toEqual([
      "alice",
    ]);
  });

  it("fills in the identity, but never lets a value add a principal", async () => {
    const role = {
      ...USER_ROLE,
      allowed_users: "{{name}},ops-{{name}}",
      allowed_users_template: true,
      default_user: "",
    };
    mount.renderIdentity = (text) => text.replaceAll("{{name}}", "carol");
    expect((await sign(role, { valid_principals: "carol,ops-carol" })).certificate?.principals).toEqual([
      "carol",
      "ops-carol",
    ]);
    expect((await sign(role, { valid_principals: "{{name}}" })).error).toContain("not a valid value");
    mount.renderIdentity = (text) => text.replaceAll("{{name}}", "carol,root");
    expect((await sign(role, { valid_principals: "root" })).error).toContain("not configured");
    mount.renderIdentity = () => undefined;
    const templated = {
      ...USER_ROLE,
      default_extensions_template: true,
      default_extensions: { a: "{{name}}", b: "c" },
    };
    const { certificate, warnings } = await sign(templated);
    expect([certificate?.extensions, warnings]).toEqual([{ b: "c" }, [expect.stringContaining("left out")]]);
  });

  it("never signs what a literal reading of the role forbids", async () => {
    const names = ["alice", "bob", "root", "web.example.com", "example.com", "evil-example.com"];
    const list = fc.oneof(
      fc.constant("*"),
      fc.subarray(names).map((some) => some.join(",")),
    );
    const options = fc.subarray(["permit-pty", "force-command", "x"]);
    const role = fc.record({
      allow_user_certificates: fc.boolean(),
      allow_host_certificates: fc.boolean(),
      allowed_users: list,
      allowed_domains: list,
      default_user: fc.constantFrom("", ...names),
      allow_bare_domains: fc.boolean(),
      allow_subdomains: fc.boolean(),
      allow_empty_principals: fc.boolean(),
      allow_user_key_ids: fc.boolean(),
      allowed_extensions: fc.oneof(
        fc.constant("*"),
        options.map((some) => some.join(",")),
      ),
      allowed_critical_options: options.map((some) => some.join(",")),
      max_ttl: fc.constantFrom(60, 3600, 100_000),
    });
    const requested = options.map((some) => Object.fromEntries(some.map((name) => [name, ""])));
    const request = fc.record(
      {
        cert_type: fc.constantFrom("user", "host"),
        valid_principals: fc.subarray(names, { maxLength: 2 }).map((some) => some.join(",")),
        ttl: fc.constantFrom(10, 600, 90_000),
        key_id: fc.constantFrom("", "own"),
        extensions: requested,
        critical_options: requested,
      },
      { requiredKeys: [] },
    );
    let signed = 0;
    await fc.assert(
      fc.asyncProperty(role, request, async (allowed, asked) => {
        fc.pre(allowed.allow_user_certificates || allowed.allow_host_certificates);
        const { certificate } = await sign({ key_type: "ca", ...allowed }, asked);
        if (certificate === undefined) return;
        signed++;
        const { kind, principals, seconds, keyId, extensions, criticalOptions } = certificate;
        expect(allowed[`allow_${kind}_certificates`]).toBe(true);
        expect(principals.length > 0 || allowed.allow_empty_principals).toBe(true);
        const names = (kind === "user" ? allowed.allowed_users : allowed.allowed_domains).split(",");
        for (const name of principals) {
          const exactly = names.includes(name) && (kind === "user" || allowed.allow_bare_domains);
          const below = kind === "host" && allowed.allow_subdomains && names.some((one) => name.endsWith(`.${one}`));
          expect(names[0] === "*" || exactly || below).toBe(true);
        }
        expect(seconds[1] - NOW).toBeLessThanOrEqual(allowed.max_ttl);
        if (!allowed.allow_user_key_ids) expect(keyId).not.toBe("own");
        const isListed = (text: string, name: string) => text === "*" || text.split(",").includes(name);
        for (const name of Object.keys(extensions)) expect(isListed(allowed.allowed_extensions, name)).toBe(true);
        for (const name of Object.keys(criticalOptions)) {
          expect(allowed.allowed_critical_options === "" || isListed(allowed.allowed_critical_options, name)).toBe(
            true,
          );
        }
      }),
      { numRuns: 3000, seed: 18 },
    );
    expect(signed).toBeGreaterThan(300);
  });
});

describe("issue", () => {
  it.each(["ed25519", "ec", "rsa"])("returns a key pair of the type %s", async (type) => {
    await mount.ask("POST roles/r", USER_ROLE);
    const issued = (await mount.data("POST issue/r", { key_type: type, key_bits: type === "rsa" ? 2048 : 0 })) as Body;
    const key = publicKeyOf(parsePrivateKey(String(issued["private_key"])));
    expect(String(issued["signed_key"]).split(" ")[0]).toBe(`${key.type}-cert-v01@openssh.com`);
  });

  it("refuses keys that the role does not accept, before it generates one", async () => {
    await mount.ask("POST roles/r", { ...USER_ROLE, allowed_user_key_lengths: { rsa: [3072], ec: 384 } });
    for (const [request, error] of [
      [{ key_type: "rsa" }, "invalid size: 4096"],
      [{ key_type: "ed25519" }, "not allowed"],
      [{ key_type: "rsa", key_bits: 1024 }, "from 2048"],
      [{ key_type: "dsa" }, "unknown ssh key pair algorithm"],
    ] as const) {
      expect((await mount.ask("POST issue/r", request)).error).toContain(error);
    }
    expect((await mount.ask("POST issue/r", { key_type: "ec", key_bits: 384 })).status).toBe(200);
  });
});

describe("config/ca", () => {
  it("imports keys, and never shows them", async () => {
    for (const key of [
      generateKeyPairSync("ed25519").privateKey,
      generateKeyPairSync("ec", { namedCurve: "secp521r1" }).privateKey,
      generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey,
    ]) {
      const pair = {
        private_key: privateKeyText(key, new SeededRandom(1)),
        public_key: publicKeyText(publicKeyOf(key)),
      };
      await mount.ask("DELETE config/ca");
      expect(await mount.ask("POST config/ca", pair)).toMatchObject({ status: 204 });
      expect(await mount.data("GET config/ca")).toEqual({
        issuer_id: expect.any(String),
        issuer_name: "",
        public_key: pair.public_key,
      });
    }
  });

  it("refuses to replace a key, and halves that do not belong together", async () => {
    expect((await mount.ask("POST config/ca", {})).error).toContain("already configured");
    await mount.ask("DELETE config/ca");
    expect((await mount.ask("GET config/ca")).error).toContain("haven't been configured");
    const secret = privateKeyText(generateKeyPairSync("ed25519").privateKey, new SeededRandom(1));
    for (const [given, error] of [
      [{ private_key: secret, public_key: KEY }, "does not belong to"],
      [{ private_key: secret }, "missing public_key"],
      [{ generate_signing_key: true, public_key: KEY }, "or a key pair, not both"],
      [{ private_key: "x", public_key: KEY }, "private_key must hold an RSA"],
      [{ key_type: "dsa" }, "unknown ssh key pair algorithm"],
    ] as const) {
      expect((await mount.ask("POST config/ca", given)).error).toContain(error);
    }
  });
});

describe("parsePublicKey", () => {
  const [name = "", body = ""] = KEY.split(" ");
  const cut = Buffer.from(body, "base64").subarray(0, 40).toString("base64");
  it.each([
    body,
    `# laptop\n\n${name} ${body} ada's "old" key`,
    `command="echo \\"ssh-rsa AAAAB3Nz\\" x",no-pty ${name} ${body}`,
    `@cert-authority *.example.org,192.0.2.1 ${name} ${body}`,
    `---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: "a \\\r\nb"\r\n${body.slice(0, 40)}\r\n${body.slice(40)}\r\n---- END SSH2 PUBLIC KEY ----`,
  ])("reads %j", (text) => {
    expect(parsePublicKey(text)).toEqual(parsePublicKey(KEY));
  });

  it.each([
    "",
    "x",
    name,
    `${name} ***`,
    `ssh-rsa ${body}`,
    `${name} ${cut}`,
    `${name} ${body.slice(0, -3)}AAAAAA`,
    `ssh-dss ${body}`,
  ])("refuses %j", (text) => {
    expect(() => parsePublicKey(text)).toThrow("failed to parse public_key");
  });
});
