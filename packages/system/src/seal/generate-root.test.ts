import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

let node: TestNode;

beforeEach(async () => {
  node = new TestNode([]);
  await node.initialize();
});

type Body = Record<string, unknown>;

const call = async (operation: "read" | "update" | "delete", path: string, options = {}): Promise<Body> =>
  bodyOf(await node.call(operation, path, options)) as Body;

const give = (key: string | undefined, nonce: unknown, prefix = "generate-root") =>
  call("update", `sys/${prefix}/update`, { body: { key, nonce }, token: null });

const decoded = (encoded: unknown, otp: string): string =>
  Buffer.from(String(encoded), "base64")
    .map((byte, i) => byte ^ otp.charCodeAt(i))
    .toString();

describe("sys/generate-root", () => {
  it("makes a root token that only the one-time password decodes, under Vault's and OpenBao's names", async () => {
    for (const prefix of ["generate-root", "generate-root-token"]) {
      const attempt = `sys/${prefix}/attempt`;
      const idle = { started: false, nonce: "", progress: 0, required: 2, complete: false, otp_length: 28 };
      expect(await call("read", attempt, { token: null })).toMatchObject(idle);
      const started = await call("update", attempt, { body: { otp: "", pgp_key: "" } });
      expect(started).toMatchObject({ started: true, progress: 0, required: 2 });
      const { nonce } = started;
      const otp = String(started["otp"]);
      expect(await call("read", attempt, { token: null })).toMatchObject({ started: true, nonce, otp: "" });
      expect(await give(node.unsealKeys[0], nonce, prefix)).toMatchObject({ progress: 1, complete: false });
      const done = await give(node.unsealKeys[2], nonce, prefix);
      expect(done).toMatchObject({ complete: true, progress: 2 });
      const token = decoded(done["encoded_token"], otp);
      expect(await call("read", "auth/token/lookup-self", { token })).toMatchObject({ policies: ["root"], ttl: 0 });
      const body = { encoded_token: done["encoded_root_token"], otp };
      expect(await call("update", "sys/decode-token", { body, token: null })).toEqual({ token });
      expect(await call("read", attempt)).toMatchObject(idle);
    }
  });

  it("is started and cancelled with a sudo token only; a wrong nonce, share or password is refused", async () => {
    const attempt = "sys/generate-root/attempt";
    expect(await wireCode(node.call("update", attempt, { body: {}, token: null }))).toMatch(/^permission_denied/);
    expect(await wireCode(node.call("update", attempt, { body: { otp: "short" } }))).toMatch(/^invalid_request: otp/);
    expect(await wireCode(node.call("update", attempt, { body: { pgp_key: "AAAA" } }))).toMatch(/^invalid_pgp_key/);
    const both = { otp: "k".repeat(28), pgp_key: "AAAA" };
    expect(await wireCode(node.call("update", attempt, { body: both }))).toMatch(/^invalid_request: give otp or/);

    const { nonce } = await call("update", attempt, { body: { otp: "k".repeat(28) } });
    expect(await wireCode(node.call("update", attempt, { body: {} }))).toMatch(/^ceremony_refused.*in progress/);
    expect(await wireCode(node.call("delete", attempt, { token: null }))).toMatch(/^permission_denied/);
    const other = "00000000-0000-4000-8000-000000000000";
    await expect(give(node.unsealKeys[0], other)).rejects.not.toThrow(String(nonce));
    await expect(give(node.unsealKeys[0], undefined)).rejects.toThrow(/'nonce' must be/);
    await expect(give("11".repeat(33), nonce)).rejects.toThrow(/not one of the cluster's current/);
    expect(await call("read", attempt)).toMatchObject({ started: true, nonce, progress: 0 });
    await node.call("delete", attempt);
    expect(await call("read", attempt)).toMatchObject({ started: false });
    expect(await wireCode(node.call("delete", attempt))).toBe("ok");
  });

  it("records each step, with the custodian and without a secret", async () => {
    const { nonce } = await call("update", "sys/generate-root/attempt", { body: { otp: "k".repeat(28) } });
    await give(node.unsealKeys[1], nonce);
    await node.call("delete", "sys/generate-root/attempt");
    const steps = node.auditRecords().filter(({ type }) => type === "ceremony");
    expect(steps.slice(-3).map(({ ceremony }) => ceremony)).toEqual([
      { kind: "generate-root", nonce, step: "started", progress: 0, required: 2 },
      { kind: "generate-root", nonce, step: "share-given", share: 2, progress: 1, required: 2 },
      { kind: "generate-root", nonce, step: "cancelled", progress: 1, required: 2 },
    ]);
    expect(node.auditDisk.lines().join("\n")).not.toContain(node.unsealKeys[1]);
  });
});
