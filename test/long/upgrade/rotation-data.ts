/** Rotations of KV secrets, with and without a webhook, and due dates. */
import { notStrictEqual, ok } from "node:assert";
import { startApi } from "@strongroom/cloud/testing";
import type { Writer } from "./writer.ts";

export async function storeRotationData(writer: Writer): Promise<void> {
  let lastCall = "";
  const webhook = await startApi(({ body }) => {
    lastCall = body;
    return Promise.resolve({ status: 200, json: {} });
  });
  writer.liveChecks.push({
    async verify() {
      const password = async () =>
        ((await writer.call("secret/data/rotated")).data["data"] as { readonly password: string }).password;
      const previous = await password();
      await writer.call("secret/rotate/rotated", {});
      const current = await password();
      notStrictEqual(current, previous);
      ok(lastCall.includes(current), "the webhook has received the new value");
    },
    close: webhook.close,
  });
  for (const name of ["rotated", "due", "daily"])
    await writer.call(`secret/data/${name}`, { data: { password: "first" } });
  await writer.call("secret/rotation/rotated", { period: "720h", key: "password", webhook_url: webhook.url });
  await writer.store([
    ["secret/rotation/due", { period: "2160h" }],
    ["secret/rotation/daily", { period: "24h", key: "password" }],
  ]);
  writer.expect("lasting", { path: "secret/rotation/rotated", mentions: webhook.url });
  writer.expect("nextDay", { path: "secret/data/daily", returns: { data: { metadata: { version: 2 } } }, waits: true });
}
