import { silentLogger } from "@strongroom/runtime";
import { nodeEntropy as entropy } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { CertificateKeeper } from "./certificate-keeper.ts";

const HOUR_MS = 3_600_000;

it.each([
  ["serves a stored certificate that is valid", -1, true],
  ["replaces a stored certificate that is not valid yet", 1, false],
  // The life is counted without the five minutes by which a certificate is backdated.
  ["replaces a stored certificate in the middle of its life", -(9 + 5 / 60) / 2, false],
])("%s", async (_, startHours, isServed) => {
  const clock = new VirtualTime();
  const notBeforeMs = clock.wallMs() + Math.round(startHours * HOUR_MS);
  const stored = createIdentity(
    { title: "Hook", hosts: ["hook"], validity: { notBeforeMs, notAfterMs: notBeforeMs + 9 * HOUR_MS } },
    entropy,
  );
  const objects: Record<string, object> = {
    Secret: { data: { "tls.crt": btoa(stored.cert), "tls.key": btoa(stored.key) } },
    MutatingWebhookConfiguration: { webhooks: [{ clientConfig: { url: "https://hook" } }] },
  };
  const api = {
    get: async ({ kind }: { kind: string }) => objects[kind],
    replace: async ({ kind }: { kind: string }, _name: object, object: object) =>
      Object.assign(objects, { [kind]: object }),
  } as unknown as KubeApi;
  const served: boolean[] = [];
  const keeper = new CertificateKeeper({
    api,
    clock,
    entropy,
    logger: silentLogger,
    webhook: "hook",
    lifetimeMs: HOUR_MS,
    secret: { namespace: "a", name: "hook" },
    serve: ({ cert }) => served.push(cert === stored.cert),
  });
  for (let round = 0; round < 3; round++) await keeper.run();
  expect(served).toEqual([isServed]);
});
