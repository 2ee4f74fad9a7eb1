import { beforeAll, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const node = new TestNode([]);

beforeAll(() => node.initialize());

it("returns JSON, and text for Prometheus", async () => {
  const prometheus = "application/openmetrics-text;version=1.0.0;q=0.6,text/plain;version=0.0.4;q=0.3,*/*;q=0.2";
  for (const options of [
    { query: new Map([["format", ["prometheus"]]]) },
    { headers: { accept: [prometheus] } },
    { headers: { accept: ["text/plain; version=0.0.4"] } },
  ]) {
    const result = await node.call("read", "sys/metrics", options);
    expect(result).toMatchObject({ kind: "raw", contentType: "text/plain; version=0.0.4; charset=utf-8" });
    expect(result.kind === "raw" && Buffer.from(result.body).toString()).toContain("vault_core_handle_request_count");
  }
  const summary = bodyOf(await node.call("read", "sys/metrics", { headers: { accept: ["*/*"] } }));
  expect(summary).toMatchObject({ Gauges: expect.any(Array), Counters: expect.any(Array), Points: [] });
  const { Samples: samples } = summary as { Samples: { Name: string; Count: number }[] };
  expect(samples.find(({ Name }) => Name === "vault_core_handle_request")?.Count).toBeGreaterThan(0);
  const unknown = node.call("read", "sys/metrics", { query: new Map([["format", ["xml"]]]) });
  expect(await wireCode(unknown)).toMatch(/^invalid_field/);
});
