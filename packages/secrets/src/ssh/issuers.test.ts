import { generateKeyPairSync } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import { TestMount } from "../testing/test-mount.ts";
import { sshFactory } from "./backend.ts";
import type { Issuer } from "./issuer-rows.ts";
import { parsePublicKey, publicKeyOf, publicKeyText } from "./public-key.ts";

const ED25519 = { key_type: "ed25519" };
const ROLE = { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "ada" };

let mount: TestMount;
let old: Issuer;
let next: Issuer;

const generate = async (name: string): Promise<Issuer> =>
  (await mount.data(`POST issuers/import/${name}`, ED25519)) as Issuer;

/** The issuer whose key is in a new certificate of the role, or the error. */
async function signerOf(role: string): Promise<Issuer | string | undefined> {
  const { error, text } = await mount.ask(`POST issue/${role}`, ED25519);
  if (error !== undefined) return error;
  const data = JSON.parse(text) as { readonly issuer_id: string; readonly signed_key: string };
  const certificate = Buffer.from(data.signed_key.split(" ")[1] ?? "", "base64");
  const signer = [old, next].find((issuer) =>
    certificate.includes(Buffer.from(parsePublicKey(issuer.public_key).blob)),
  );
  expect(data.issuer_id).toBe(signer?.issuer_id);
  return signer;
}

beforeEach(async () => {
  mount = new TestMount(sshFactory.create({ type: "ssh", options: new Map() }));
  [old, next] = [await generate("old"), await generate("next")];
  await mount.ask("POST roles/plain", ROLE);
  await mount.ask("POST roles/named", { ...ROLE, issuer_ref: "old" });
  await mount.ask("POST roles/pinned", { ...ROLE, issuer_ref: old.issuer_id });
});

describe("issuers", () => {
  it("sign for the roles that name them, and the default issuer for the others", async () => {
    expect(await signerOf("plain")).toBe(old);
    expect(await mount.data("POST config/issuers", { default: "next" })).toEqual({ default: next.issuer_id });
    expect([await signerOf("plain"), await signerOf("named"), await signerOf("pinned")]).toEqual([next, old, old]);
    expect(await mount.data("GET config/ca")).toEqual(next);
    expect((await mount.ask("GET public_key")).text).toBe(next.public_key);
    expect((await mount.ask("GET issuer/old/public_key")).text).toBe(old.public_key);
  });

  it("never sign in place of one that was renamed or deleted", async () => {
    expect((await mount.ask("POST issuer/old", { issuer_name: "retired" })).warnings).toEqual([
      expect.stringMatching(/: named$/),
    ]);
    expect(await signerOf("named")).toContain("unable to find issuer");
    expect(await signerOf("pinned")).toBe(old);
    expect((await mount.ask("DELETE issuer/retired")).warnings).toEqual([
      expect.stringMatching(/: pinned, plain$/),
      expect.stringContaining("no default issuer"),
    ]);
    await mount.ask("POST issuers/import", ED25519);
    expect(await signerOf("plain")).toContain("no default issuer");
    expect(await signerOf("pinned")).toContain("unable to find issuer");
    expect((await mount.ask("DELETE issuer/retired")).status).toBe(204);
  });

  it("have names that no other reference can mean", async () => {
    for (const path of ["issuers/import", "issuer/next"]) {
      for (const name of ["old", old.issuer_id, "default", "a/b"]) {
        expect((await mount.ask(`POST ${path}`, { ...ED25519, issuer_name: name })).error, name).toContain("name");
      }
    }
    expect(await mount.data("POST issuer/next", { issuer_name: "next" })).toEqual(next);
  });

  it("keep the default if the new one is invalid", async () => {
    for (const ref of ["", "default", "none"])
      expect((await mount.ask("POST config/issuers", { default: ref })).error).toContain("issuer");
    expect(await mount.data("GET config/issuers")).toEqual({ default: old.issuer_id });
  });

  it("import a key only once", async () => {
    const { privateKey } = generateKeyPairSync("ed25519");
    const pair = {
      private_key: privateKey.export({ format: "pem", type: "pkcs8" }),
      public_key: publicKeyText(publicKeyOf(privateKey)),
    };
    const imported = await mount.data("POST issuers/import/own", pair);
    expect(await mount.data("POST issuers/import/again", { ...pair, set_default: true })).toEqual(imported);
    expect(await mount.data("GET issuer/default")).toEqual(imported);
  });

  it.each<[string, (line: string) => string, "as written" | "bare"]>([
    ["a comment", (line) => `${line} ops@shop\n`, "as written"],
    ["no line end", (line) => line, "as written"],
    ["the line end of Windows", (line) => `${line} Zoë's key\r\n`, "as written"],
    ["options", (line) => `cert-authority ${line}\n`, "bare"],
    ["no type", (line) => line.split(" ")[1] ?? "", "bare"],
    ["a second key", (line) => `${line}\n${old.public_key}`, "bare"],
  ])("return a public key with %s as it was written, and give sshd one line", async (_, textOf, served) => {
    const { privateKey } = generateKeyPairSync("ed25519");
    const bare = publicKeyText(publicKeyOf(privateKey));
    const pair = { private_key: privateKey.export({ format: "pem", type: "pkcs8" }), public_key: textOf(bare.trim()) };
    await mount.ask("DELETE config/ca");
    await mount.ask("POST config/ca", pair);
    const issuer = (await mount.data("GET config/ca")) as Issuer;
    expect(issuer).toMatchObject({ public_key: pair.public_key });
    expect((await mount.ask("GET public_key")).text).toBe(served === "bare" ? bare : pair.public_key);
    // The first text is the stored format.
    for (const public_key of [bare, pair.public_key]) {
      await mount.ask("POST issuers/import", { ...pair, public_key });
      expect(await mount.data("GET config/ca")).toEqual({ ...issuer, public_key });
    }
    expect(await mount.data("LIST issuers")).toMatchObject({ keys: { length: 1 } });
  });

  it("are listed by id, in pages", async () => {
    const [first = "", second] = [old.issuer_id, next.issuer_id].sort();
    expect(await mount.data("LIST issuers")).toMatchObject({
      keys: [first, second],
      key_info: { [old.issuer_id]: { is_default: true, issuer_name: "old" }, [next.issuer_id]: { is_default: false } },
    });
    expect(await mount.data("LIST issuers", undefined, { limit: "1" })).toMatchObject({ keys: [first] });
    expect(await mount.data("LIST issuers", undefined, { after: first })).toMatchObject({ keys: [second] });
  });

  it("are at most 100, and config/ca deletes them all", async () => {
    for (let count = 2; count < 100; count++) await generate(`ca-${count}`);
    expect((await mount.ask("POST issuers/import", ED25519)).error).toContain("at most 100");
    expect((await mount.ask("DELETE config/ca")).warnings).toEqual(["deleted all 100 issuers"]);
    expect((await mount.ask("LIST issuers")).status).toBe(404);
  });
});
