import { createHmac } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { startApi, type TestResponse } from "@strongroom/cloud/testing";
import { SecretBytes, utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { CeremonyRefusedError, KeyServiceError } from "../errors.ts";
import { KeyServices } from "../key-services/key-services.ts";
import { testKeyServices } from "../testing/test-key-services.ts";
import { createTestKeyWrap } from "../testing/test-key-wrap.ts";
import { requestJoinToken } from "./join-client.ts";
import type { JoinAnswer } from "./join-messages.ts";
import { JoinVoucher } from "./join-voucher.ts";

const entropy = new SeededRandom(31);
const time = new VirtualTime();
const keyServices = testKeyServices(entropy, time);
const voucherOf = (services: KeyServices) =>
  new JoinVoucher({
    keyServices: services,
    deriveSecret: (label) => createHmac("sha256", "cluster").update(label).digest(),
    createJoinToken: async (name) => new SecretBytes(utf8(`token of ${name}`)),
    logTimeMs: () => time.wallMs(),
    entropy,
  });
/** Two members: the requests of a node may reach either. */
const members = [voucherOf(keyServices), voucherOf(keyServices)] as const;
let answers: JoinAnswer[] = [];
let changed = (json: Record<string, unknown>): object => json;
let api: Awaited<ReturnType<typeof startApi>>;

beforeAll(async () => {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const pending = new Map<string, TestResponse>();
  api = await startApi(({ url, body }) => {
    const input = JSON.parse(body) as Record<string, string>;
    const reply = pending.get(url.pathname) ?? { status: 503, json: { errors: ["Vault is sealed"] } };
    if (url.pathname.endsWith("answer"))
      answers.push({
        period: Number(input["period"]),
        name: String(input["name"]),
        publicKey: Buffer.from(String(input["public_key"]), "base64"),
        mac: Buffer.from(String(input["mac"]), "base64"),
      });
    return reply;
  });
  const { period, sealedSecrets } = await members[0].challenge();
  const seals = sealedSecrets.map((seal) => ({ ...seal, key_id: seal.keyId, ciphertext: base64(seal.ciphertext) }));
  pending.set("/v1/sys/storage/raft/bootstrap/challenge", {
    status: 200,
    get json() {
      return { data: changed({ period, seals }) };
    },
  });
});

afterAll(() => api.close());

/** The answer that a node with these key services gives. */
async function answerOf(services: KeyServices): Promise<JoinAnswer> {
  answers = [];
  const leader = { apiAddress: api.url, ca: undefined, cert: undefined, key: undefined, serverName: undefined };
  const parts = { nodeName: "n2", keyServices: services, timers: time, entropy };
  await requestJoinToken(leader, parts).catch((error: unknown) => {
    if (answers.length === 0) throw error;
  });
  return answers[0] as JoinAnswer;
}

describe("a join that key services vouch for", () => {
  it("is admitted by any member, for the name in the answer, and for ten minutes at least", async () => {
    const answer = await answerOf(keyServices);
    expect((await members[1].admit(answer)).sealedToken.length).toBeGreaterThan(0);
    await expect(members[1].admit({ ...answer, name: "n3" })).rejects.toThrow(CeremonyRefusedError);
    time.advance(600_000);
    await members[1].admit(answer);
    time.advance(600_000);
    await expect(members[1].admit(answer)).rejects.toThrow("did not prove");
  });

  it("is out of reach without the cluster's key service", async () => {
    const other = testKeyServices(entropy, time);
    await expect(answerOf(other)).rejects.toThrow(KeyServiceError);
    changed = () => ({ period: 1 });
    await expect(answerOf(keyServices)).rejects.toThrow("the challenge cannot be read");
    changed = (json) => json;
  });

  it("costs one encryption in ten minutes, however many clients ask", async () => {
    const voucher = voucherOf(keyServices);
    const [first, second] = [await voucher.challenge(), await voucher.challenge()];
    expect(second).toBe(first);
    time.advance(600_000);
    expect((await voucher.challenge()).period).toBe(first.period + 1);
  });

  it.each([
    ["refuses", () => Promise.reject(new Error("503"))],
    ["is silent", () => new Promise<never>(() => {})],
  ])("works while one of two key services %s, and uses both when it is back", async (_, fault) => {
    const both = testKeyServices(entropy, time, ["east", "west"]);
    const [east, west] = await Promise.all(
      both.enabled.map(async ({ connect }) => vi.spyOn(await connect(), "encrypt")),
    );
    const voucher = voucherOf(both);
    const challenge = async () => {
      const asked = voucher.challenge();
      await setImmediate();
      time.advance(2000);
      return (await asked).sealedSecrets;
    };
    east?.mockImplementationOnce(fault);
    const sealed = await challenge();
    expect(sealed).toMatchObject([{ name: "west" }]);
    expect((await both.decrypt(sealed)).expose()).toHaveLength(32);
    time.advance(10_000);
    expect(await challenge()).toMatchObject([{ name: "east" }, { name: "west" }]);
    for (const service of [east, west]) service?.mockRejectedValue(new Error("503"));
    await expect(voucherOf(both).challenge()).rejects.toThrow(/east.*west/s);
  });

  it("does not exist in a cluster with a Shamir seal", async () => {
    const none = new KeyServices([], { keyWrap: createTestKeyWrap(entropy), timers: time });
    await expect(voucherOf(none).challenge()).rejects.toThrow("create a join token");
  });
});
