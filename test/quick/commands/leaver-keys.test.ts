/** Keys that a leaver has seen. No mark follows them, so each is a doubt until the operator accepts it. */
import type { Verdict } from "@strongroom/runtime";
import { expect, it } from "vitest";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open();
  await site.policy("staff", { "*": "create read update" });
  const { token } = await site.person("lea", ["staff"]);
  const offboard = async (body = {}) => (await site.write<{ verdict: Verdict }>("sys/offboard/lea", body)).verdict;
  return { site, token, offboard };
}

const doubtOf = (path: string) => ({ answer: "unknown", reasons: [expect.stringContaining(`the keys at ${path}:`)] });

it.each([
  ["export/signing-key/k", true],
  ["export/hmac-key/k/1", true],
  ["backup/k", true],
  ["byok-export/wrapper/k/1", true],
  ["export/public-key/k", false],
  ["keys/k", false],
])("doubts the read of %s if it is private, also after its mount has moved", async (read, isPrivate) => {
  const { site, token, offboard } = await open();
  await site.write("sys/namespaces/team", {});
  await site.write("team/sys/mounts/old", { type: "transit" });
  await site.write("team/old/keys/k", { type: "ed25519", exportable: true, allow_plaintext_backup: true });
  if (read.startsWith("byok")) await site.write("team/old/keys/wrapper", { type: "rsa-2048" });
  const path = `team/old/${read}`;
  await site.read(path, { token });
  const expected = isPrivate ? doubtOf(path) : { answer: "yes" };
  expect(await offboard()).toMatchObject(expected);
  await site.write("team/sys/remount", { from: "old", to: "new" });
  expect(await offboard()).toMatchObject(expected);
  expect(await offboard({ accept: path })).toMatchObject({ answer: "yes" });
});

it("doubts the secret of an OIDC application once the leaver has read it", async () => {
  const { site, token, offboard } = await open();
  await site.write("identity/oidc/client/wiki", {}, { token });
  expect(JSON.stringify(await site.read("sys/offboard/lea"))).not.toContain("the keys at");
  await site.read("identity/oidc/client/wiki", { token });
  expect(await offboard()).toMatchObject(doubtOf("identity/oidc/client/wiki"));
});

it.each([
  "root/generate/exported",
  "root/rotate/exported",
  "issuers/generate/root/exported",
  "intermediate/generate/exported",
  "issuers/generate/intermediate/exported",
  "keys/generate/exported",
  "root/generate/internal",
  "intermediate/generate/internal",
  "keys/generate/internal",
])("doubts the key of a CA from %s if it was returned", async (route) => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/pki", { type: "pki" });
  const path = `pki/${route}`;
  const made = await site.write<object>(path, { common_name: "ca", key_type: "ec" }, { token });
  expect(await offboard()).toMatchObject("private_key" in made ? doubtOf(path) : { answer: "yes" });
  expect(await offboard({ accept: path })).toMatchObject({ answer: "yes" });
});

it("doubts no key of a request that was refused", async () => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/pki", { type: "pki" });
  await expect(site.write("pki/keys/generate/exported", { key_type: "none" }, { token })).rejects.toThrow();
  expect(await offboard()).toMatchObject({ answer: "yes" });
});

it("doubts a TOTP key that the leaver has created, and none whose settings she has read", async () => {
  const { site, token, offboard } = await open();
  const key = { generate: true, issuer: "bank", account_name: "shop" };
  await site.write("sys/mounts/totp", { type: "totp" });
  await site.write("totp/keys/other", key);
  await site.read("totp/keys/other", { token });
  await site.write("totp/keys/bank", key, { token });
  expect(await offboard()).toMatchObject(doubtOf("totp/keys/bank"));
});

it.each([
  ["disabled", ["secrets disable -namespace=team a/old"]],
  ["moved and disabled", ["secrets move -namespace=team a/old new", "secrets disable -namespace=team new"]],
  ["replaced", ["secrets disable -namespace=team a/old", "secrets enable -namespace=team -path=a/old kv"]],
  ["deleted with its namespace", ["namespace delete team"]],
])("doubts a key whose engine was %s", async (_title, lines) => {
  for (const type of ["pki", "transit"]) {
    const { site, token, offboard } = await open();
    await site.write("sys/namespaces/team", {});
    await site.write("team/sys/mounts/a/old", { type });
    const path = `team/a/old/${type === "pki" ? "root/generate/exported" : "export/signing-key/k"}`;
    if (type === "transit") await site.write("team/a/old/keys/k", { type: "ed25519", exportable: true });
    await (type === "pki"
      ? site.write(path, { common_name: "ca", key_type: "ec" }, { token })
      : site.read(path, { token }));
    for (const line of lines) expect(await site.run(line)).toMatchObject({ code: 0 });
    expect(await offboard()).toMatchObject(doubtOf(path));
    expect(await offboard({ accept: path })).toMatchObject({ answer: "yes" });
  }
});

it("doubts no key for the secrets of a disabled KV engine that are named like exports", async () => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/old", { type: "kv" });
  for (const path of ["old/backup/db", "old/keys/api", "old/root/generate/exported"]) {
    await site.write(path, { a: 1 }, { token });
    await site.read(path, { token });
  }
  await site.data("delete", "sys/mounts/old");
  expect(await offboard()).toMatchObject({ answer: "yes" });
});
