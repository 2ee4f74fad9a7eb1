import { nodeEntropy } from "@strongroom/runtime/node";
import { expect, it } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import { planRenewal } from "./certificates.ts";
import type { Release } from "./release.ts";

const validity = { notBeforeMs: 0, notAfterMs: 1e12 };
const issuer = createIdentity({ title: "CA", validity }, nodeEntropy);
const server = createIdentity({ title: "Server", hosts: ["a"], validity, issuer }, nodeEntropy);

it.each([
  ["a key", issuer.key, "has no CA"],
  ["only a server's certificate", server.cert, "has no CA"],
  ["a chain with its CA", server.cert + issuer.cert, "plain HTTP"],
])("checks a file of -trust with %s before it looks at the release", async (_, trust, refusal) => {
  const release = { secretOf: () => undefined } as unknown as Release;
  const options = { newCa: false, days: undefined, trust, pauses: false, skipped: [] };
  await expect(planRenewal(release, options)).rejects.toThrow(refusal);
});
