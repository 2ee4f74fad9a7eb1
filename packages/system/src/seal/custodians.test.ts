import { fromHex, toHex } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { proveShare } from "@strongroom/seal";
import { MemoryStore } from "@strongroom/storage/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

type Body = Record<string, unknown>;

let time: VirtualTime;
let node: TestNode;
beforeEach(async () => {
  time = new VirtualTime();
  node = new TestNode([], { store: new MemoryStore({ clock: time, timers: time }) });
  await node.initialize();
});

const call = async (operation: "read" | "update", path: string, options = {}): Promise<Body> =>
  bodyOf(await node.call(operation, path, options)) as Body;

const proven = async (): Promise<unknown[]> =>
  ((await call("read", "sys/custodians"))["custodians"] as Body[]).map((one) => one["proven_at"] !== "");

/** The body with which the holder of `key` answers a challenge. */
async function proofOf(key: string, challenge?: Body): Promise<Body> {
  const {
    barrier_id: id,
    generation,
    time,
  } = challenge ?? (await call("read", "sys/custodians/proof", { token: null }));
  const scope = { barrierId: fromHex(String(id)), generation: Number(generation), timeMs: Number(time) };
  const { commitment, signature } = proveShare(fromHex(key), scope);
  return { commitment: toHex(commitment), signature: toHex(signature), time };
}

const prove = (body: Body): Promise<string> =>
  wireCode(node.call("update", "sys/custodians/proof", { body, token: null }));

describe("sys/custodians", () => {
  it.each([
    { custodians: ["Dee", "Eve"], after: ["Dee", "Eve"] },
    { custodians: undefined, after: ["", ""] },
  ])("names the custodians until a rekey creates new shares, for $custodians", async ({ custodians, after }) => {
    expect(await call("read", "sys/custodians")).toMatchObject({ secret_shares: 3, secret_threshold: 2 });
    await call("update", "sys/custodians", { body: { custodians: ["Ana", "Bo", "Chen Wu"] } });
    const labels = async (): Promise<unknown[]> =>
      ((await call("read", "sys/custodians"))["custodians"] as Body[]).map(({ label }) => label);
    expect(await labels()).toEqual(["Ana", "Bo", "Chen Wu"]);
    const rekey = { secret_shares: 2, secret_threshold: 2, custodians };
    const { nonce } = await call("update", "sys/rekey/init", { body: rekey });
    for (const key of node.unsealKeys.slice(0, 2)) await call("update", "sys/rekey/update", { body: { key, nonce } });
    expect(await labels()).toEqual(after);
  });

  it("refuses labels that could mislead", async () => {
    for (const custodians of [
      ["a", "b"],
      ["a", "a", "b"],
      ["a", "b", ""],
      ["a", "b", "c\u001b[2J"],
      ["a", "b", " c"],
    ]) {
      const code = await wireCode(node.call("update", "sys/custodians", { body: { custodians } }));
      expect(code, JSON.stringify(custodians)).toMatch(/^invalid_seal_config/);
    }
  });

  it("records a custodian's proof, which opens nothing and contains no share", async () => {
    const body = await proofOf(node.unsealKeys[1] ?? "");
    expect(JSON.stringify(body)).not.toContain(node.unsealKeys[1]);
    expect(await prove(body)).toBe("ok");
    expect(await proven()).toEqual([false, true, false]);
    expect(await call("read", "sys/ceremony")).toEqual({ ceremonies: [] });
  });

  it("accepts no proof by another key, for another time, or after ten minutes", async () => {
    const key = node.unsealKeys[0] ?? "";
    expect(await prove(await proofOf("11".repeat(33)))).toMatch(/^wrong_share/);
    const body = await proofOf(key);
    expect(await prove({ ...body, time: Number(body["time"]) - 1 })).toMatch(/^wrong_share/);
    expect(await prove({ ...body, time: Number(body["time"]) + 60_000 })).toMatch(/expired/);
    expect(await prove({ ...body, signature: "zz" })).toMatch(/hexadecimal/);
    time.advance(10 * 60_000 + 1);
    expect(await prove(body)).toMatch(/expired/);
    expect(await proven()).toEqual([false, false, false]);
  });
});

describe("sys/ceremony/generate-root", () => {
  it("starts with a share in place of a token, which counts", async () => {
    const [first, second] = node.unsealKeys;
    const start = (key: unknown) => node.call("update", "sys/ceremony/generate-root", { body: { key }, token: null });
    expect(await wireCode(start("11".repeat(33)))).toMatch(/^wrong_share/);
    expect(await call("read", "sys/generate-root/attempt")).toMatchObject({ started: false });
    const started = bodyOf(await start(first)) as Body;
    expect(started).toMatchObject({ started: true, progress: 1, required: 2 });
    const body = { key: second, nonce: started["nonce"] };
    const done = await call("update", "sys/generate-root/update", { body, token: null });
    const decode = { encoded_token: done["encoded_token"], otp: started["otp"] };
    const { token } = await call("update", "sys/decode-token", { body: decode });
    expect(await call("read", "auth/token/lookup-self", { token })).toMatchObject({ policies: ["root"] });
  });

  it("completes in one request with enough shares, and starts nothing if one is wrong", async () => {
    const [key, ...others] = node.unsealKeys;
    const start = (more: unknown) =>
      node.call("update", "sys/ceremony/generate-root", { body: { key, more_keys: more }, token: null });
    expect(await wireCode(start(["11".repeat(33)]))).toMatch(/^wrong_share/);
    for (const more of [key, Array(255).fill(key)]) expect(await wireCode(start(more))).toMatch(/^invalid_request/);
    const { encoded_token, otp } = bodyOf(await start([key, ...others])) as Body;
    const { token } = await call("update", "sys/decode-token", { body: { encoded_token, otp } });
    expect(await call("read", "auth/token/lookup-self", { token })).toMatchObject({ policies: ["root"] });
    expect(await call("read", "sys/generate-root/attempt")).toMatchObject({ started: false });
  });
});
