import { status } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";
import { StrongroomClient } from "../client.ts";
import { AbortedError, type CallError, OutcomeUnknownError, UnavailableError } from "../errors.ts";
import { Refusal, startFakeNode } from "../testing/fake-node.ts";
import type { Caller } from "../transport/caller.ts";
import type { ConnectOptions } from "../types.ts";
import { grpcTokenCalls } from "./grpc-token-calls.ts";
import { auth } from "./login-methods.ts";

const ok = () => undefined;
const lost = () => Promise.reject(new Refusal(status.UNKNOWN, "outcome_unknown"));
const denied = (message: string) => () =>
  Promise.reject(Object.assign(new Refusal(status.PERMISSION_DENIED, "permission_denied"), { message }));
const expired = denied("permission denied");

/** Logins yield the tokens t1, t2 and so on. */
async function start(options: ConnectOptions = {}) {
  const node = await startFakeNode();
  onTestFinished(() => node.close());
  let logins = 0;
  const all = {
    address: node.address,
    insecure: true,
    discover: false,
    auth: auth.token(() => `t${++logins}`),
    ...options,
  };
  const client = await StrongroomClient.connect(all, { environment: {} });
  onTestFinished(() => client.close());
  node.tokens.length = 0;
  return { node, client, kv: client.kv("secret") };
}

describe("a client with a login method", () => {
  it("does not log in again after a refusal by policy", async () => {
    const { node, kv } = await start();
    node.script = [denied("1 error occurred:\n\t* permission denied\n\n")];
    await expect(kv.get("a")).rejects.toMatchObject({ code: "permission_denied", retryable: false });
    expect(node.tokens).toEqual(["t1"]);
  });

  it("never repeats a write of unknown outcome with another token", async () => {
    const { node, kv } = await start();
    node.script = [lost, expired];
    const error = (await kv.put("a", {}).catch((thrown: unknown) => thrown)) as CallError;
    expect(error).toMatchObject({ code: "outcome_unknown", retryable: false });
    node.script = [expired, ok];
    await kv.get("a");
    node.script = [expired, ok];
    await expect(kv.put("a", {}, { requestId: error.requestId })).rejects.toThrow(OutcomeUnknownError);
    expect(node.tokens).toEqual(["t1", "t1", "t1", "t2", "t2", "t1"]);
  });

  it.each([0n, 3n])("learns whether the uses of a given token are counted (%s)", async (numUses) => {
    const caller = { call: async () => ({ info: { numUses } }) } as unknown as Caller;
    expect(await grpcTokenCalls(caller).lookUp("t", {})).toMatchObject({ hasLimitedUses: numUses > 0n });
  });

  it("stops waiting for a credential at its deadline or signal", async () => {
    const hanging = auth.token(() => new Promise(() => undefined));
    await expect(start({ auth: hanging, deadlineMs: 20 })).rejects.toThrow(UnavailableError);
    await expect(start({ auth: hanging, signal: AbortSignal.timeout(20) })).rejects.toThrow(AbortedError);
  });

  it.each<ConnectOptions>([
    { token: "hunter2" },
    { auth: auth.token("hunter2\n") },
    { auth: auth.token({ file: "/nonexistent" }) },
    { clientCert: "x", clientKey: "hunter2" },
    { cache: { maxAgeMs: -1 } },
    { namespace: "a\nb" },
  ])("refuses invalid options without showing a secret (%#)", async (options) => {
    const expected = { code: "client_options", message: expect.not.stringContaining("hunter2") };
    await expect(start(options)).rejects.toMatchObject(expected);
  });
});

describe("a write to any path", () => {
  it.each(["sys/step-down", "team/sys/rotate"])("is repeated after a lost attempt, but not to %s", async (path) => {
    const { node, client } = await start();
    node.script = [lost, ok, lost, ok];
    await client.logical.write("transit/keys/a/rotate");
    await expect(client.logical.write(path)).rejects.toThrow(OutcomeUnknownError);
    expect(node.tokens).toHaveLength(3);
  });
});
