/** Keys that a leaver has read. No mark follows them, so each is a doubt until the operator accepts it. */
import type { Verdict } from "@strongroom/runtime";
import { expect, it } from "vitest";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open();
  await site.policy("staff", { "*": "read" });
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

it("doubts the secret of an OIDC application", async () => {
  const { site, token, offboard } = await open();
  await site.write("identity/oidc/client/wiki", {});
  await site.read("identity/oidc/client/wiki", { token });
  expect(await offboard()).toMatchObject(doubtOf("identity/oidc/client/wiki"));
});
