/** The last answer of a rekey, for a client that has lost it. */
import { CEREMONY_TTL_MS } from "@strongroom/seal";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { bodyOf } from "../testing/test-node.ts";

type Body = Readonly<Record<string, unknown>>;

const NUMBERS = { secret_shares: 3, secret_threshold: 2 };
const REFUSED = { code: "ceremony_refused" };

let world: MemoryCluster;
let namespaceShares: readonly string[];

beforeEach(async () => {
  world = await openCluster();
  const seal = 'seal "shamir" { shares = 2, threshold = 2 }';
  namespaceShares = (await world.write("sys/namespaces/a", { seal }))["key_shares"] as string[];
  for (const key of namespaceShares) await world.write("sys/namespaces/a/unseal", { key });
});

describe.each(["sys/rekey", "sys/rotate/root", "a/sys/rekey", "a/sys/rotate/root"])(
  "the last answer of %s",
  (family) => {
    const isNamespace = family.startsWith("a/");
    const write = async (step: string, body: Body) =>
      bodyOf(await world.call("update", `${family}/${step}`, { body })) as Body;

    /** Gives two shares, and returns both requests and the last answer. */
    async function give(step: string, shares: unknown, nonce: unknown) {
      const [first = {}, last = {}] = (shares as string[]).map((key): Body => ({ key, nonce }));
      await write(step, first);
      return { first, last, answer: await write(step, last) };
    }

    async function approve(
      options: Body = {},
      shares: unknown = isNamespace ? namespaceShares : world.node.unsealKeys,
    ) {
      return give("update", shares, (await write("init", { ...NUMBERS, ...options }))["nonce"]);
    }

    it("is repeated for ten minutes, only to the same share and nonce", async () => {
      const { first, last, answer } = await approve();
      expect(answer).toMatchObject({ complete: true, keys: { length: 3 } });
      await expect(write("update", first)).rejects.toMatchObject(REFUSED);
      await expect(write("update", { ...last, nonce: "0".repeat(32) })).rejects.toMatchObject(REFUSED);
      world.time.advance(CEREMONY_TTL_MS - 1_000);
      expect(await write("update", last)).toEqual(answer);
      world.time.advance(1_000);
      await expect(write("update", last)).rejects.toMatchObject(REFUSED);
    });

    it("is not repeated once another rekey has replaced its shares", async () => {
      const { last, answer } = await approve();
      await approve({}, answer["keys"]);
      await expect(write("update", last)).rejects.toMatchObject(REFUSED);
    });

    it("is repeated in both steps of a rekey with verification", async () => {
      const approved = await approve({ require_verification: true });
      expect(await write("update", approved.last)).toEqual(approved.answer);
      const verified = await give("verify", approved.answer["keys"], approved.answer["verification_nonce"]);
      expect(verified.answer).toMatchObject({ complete: true });
      expect(await write("verify", verified.last)).toEqual(verified.answer);
      await expect(write("update", approved.last)).rejects.toMatchObject(REFUSED);
    });

    it("is not repeated after a cancellation", async () => {
      const { last } = await approve({ require_verification: true });
      await world.call("delete", `${family}/init`);
      await expect(write("update", last)).rejects.toMatchObject(REFUSED);
    });
  },
);
