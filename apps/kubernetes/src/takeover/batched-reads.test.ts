import { describe, expect, it, vi } from "vitest";
import { BatchedReads } from "./batched-reads.ts";

describe("BatchedReads", () => {
  it("shares one request, and leaves numbers, deleted versions and refusals to reads of their own", async () => {
    const text = { data: { a: "1" }, metadata: { version: 1 } };
    const results = [
      { data: text },
      { data: { data: { a: 1 } } },
      { data: { data: null } },
      { data: null },
      { error: {} },
    ];
    const call = vi.fn(async () => ({ data: { results } }));
    const reads = new BatchedReads({ call });
    const secrets = await Promise.all(results.map((_, i) => reads.read(`secret/data/${i}`)));
    expect(secrets.map((secret) => secret?.data)).toEqual([text, undefined, undefined, undefined, undefined]);
    expect(call).toHaveBeenCalledOnce();
  });

  it("does not ask again after the server has refused a batch", async () => {
    const call = vi.fn(() => Promise.reject(new Error("permission denied")));
    const reads = new BatchedReads({ call });
    expect([await reads.read("secret/data/a"), await reads.read("secret/data/b")]).toEqual([undefined, undefined]);
    expect(call).toHaveBeenCalledOnce();
  });
});
