import { backendSuite } from "@strongroom/logical/testing";
import { kvFactory } from "@strongroom/secrets";
import { describe, expect, it } from "vitest";
import { TestNode } from "./testing/test-node.ts";

/** Only the contract tests for declarations; samples need a request context, and the other tests here cover them. */
describe.each([0, 1])("the server's own backend %i", (which) => {
  const made = new TestNode([kvFactory], { background: false }).core.systems[which];
  for (const { name, run } of made === undefined ? [] : backendSuite({ backend: made.backend, samples: [] })) {
    it(name, run);
  }
});

describe("the server's own endpoints", () => {
  it("warn about unknown parameters, and about those that the path already contains", async () => {
    const node = new TestNode([kvFactory]);
    await node.initialize();
    const body = { type: "kv-v2", path: "other", strange: 1, constructor: 2 };
    expect(await node.call("update", "sys/mounts/kv", { body })).toMatchObject({
      warnings: [
        "Endpoint ignored these unrecognized parameters: [constructor strange]",
        "The path already sets these parameters, so their other values were ignored: [path]",
      ],
    });
    const made = await node.call("update", "auth/token/create", { body: { ttl: "1h", strange: 1 } });
    expect(made).toMatchObject({ warnings: ["Endpoint ignored these unrecognized parameters: [strange]"] });
    const looked = await node.call("update", "sys/leases/tidy", { body: { strange: 1 } });
    expect(looked.kind === "data" ? looked.warnings : []).toContain(
      "Endpoint ignored these unrecognized parameters: [strange]",
    );
  });
});
