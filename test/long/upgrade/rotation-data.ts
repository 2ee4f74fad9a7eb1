/** The data that came with cluster version 8: rotations of KV secrets, with a webhook, and due dates. */
import { notStrictEqual, ok, partialDeepStrictEqual } from "node:assert";
import { startApi } from "@strongroom/cloud/testing";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

export async function storeRotationData({ call, readAll }: Api): Promise<StoredData> {
  let lastCall = "";
  const webhook = await startApi(({ body }) => {
    lastCall = body;
    return Promise.resolve({ status: 200, json: {} });
  });
  for (const name of ["rotated", "due"]) await call(0, `secret/data/${name}`, { data: { password: "first" } });
  await call(0, "secret/rotation/due", { period: "2160h" });
  await call(0, "secret/rotation/rotated", { period: "720h", key: "password", webhook_url: webhook.url });
  const before = await readAll(0, ["secret/rotation/due"]);
  const password = async (node: number) =>
    ((await call(node, "secret/data/rotated")).data["data"] as { readonly password: string }).password;

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, ["secret/rotation/due"]), before);
      const previous = await password(node);
      await call(node, "secret/rotate/rotated", {});
      const current = await password(node);
      notStrictEqual(current, previous);
      ok(lastCall.includes(current), "the webhook has received the new value");
    },
    close: webhook.close,
  };
}
