import { auth, Delivery } from "@strongroom/delivery";
import { ModelCluster } from "@strongroom/delivery/testing";
import { describe, expect, it } from "vitest";
import { readFiles } from "./contents.ts";
import { parseObjects } from "./objects.ts";

const GENERATE = "sys/policies/password/long/generate";

describe("a response to a GET without a lease", () => {
  it.each([
    [GENERATE, true],
    ["db/random", false],
  ])("at %s is kept: %s", async (path, isKept) => {
    const cluster = new ModelCluster();
    const client = cluster.parts.http();
    const send: typeof client.send = (request) =>
      client.send({ ...request, url: String(request.url).replace(GENERATE, "db/random") });
    const options = { connection: { addresses: ["http://n1"] }, login: auth.approle({ roleId: "app" }), pollMs: 2000 };
    const delivery = new Delivery(options, { ...cluster.parts, http: () => ({ ...client, send }) });
    const objects = parseObjects(`[{ objectName: a, secretPath: ${path}, secretKey: value }]`);
    const seen = new Set<string>();
    delivery.subscribe({
      render: (reader) => readFiles(reader, objects),
      deliver: (files) => void seen.add(String(files[0]?.contents)),
    });
    await cluster.pass(10);
    expect([seen.size > 0, seen.size === 1]).toEqual([true, isKept]);
  });
});
