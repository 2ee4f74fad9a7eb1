import { OutcomeUnknownError } from "@strongroom/storage";
import { addTenant, SealedNamespace } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const NUMBERS = { secret_shares: 4, secret_threshold: 2 };

let seals: SealedNamespace;

beforeEach(async () => {
  seals = await SealedNamespace.open();
});

const write = (step: string, body: Readonly<Record<string, unknown>>, token = seals.alice) =>
  seals.world.write(`sys/rotate/root/${step}`, body, { namespace: "a", token });

/** Submits two shares, and returns the second response. */
async function submit(step: string, shares: unknown, nonce: unknown): Promise<Readonly<Record<string, unknown>>> {
  const [first, second] = shares as string[];
  expect(await write(step, { key: first, nonce })).toMatchObject({ progress: 1 });
  return write(step, { key: second, nonce });
}

async function expectToOpen({ valid, invalid }: { valid: unknown; invalid: unknown }): Promise<void> {
  await seals.seal();
  await expect(seals.unseal(invalid as string[])).rejects.toMatchObject({ code: "wrong_share" });
  await seals.unseal(valid as string[]);
  expect(await seals.world.read("a/secret/x")).toEqual({ value: "tenant's secret" });
}

describe("the rekey of a namespace", () => {
  it("replaces its shares, and leaves the cluster's alone", async () => {
    const { nonce } = await write("init", NUMBERS);
    expect(await seals.world.read("sys/rotate/root/init")).toMatchObject({ started: false });
    await expect(write("init", NUMBERS)).rejects.toThrow("already in progress");
    const { keys } = await submit("update", seals.shares, nonce);
    expect(keys).toHaveLength(4);
    await expectToOpen({ valid: keys, invalid: seals.shares });
  });

  it("keeps the current shares valid until the new ones are verified", async () => {
    const { nonce } = await write("init", { ...NUMBERS, require_verification: true });
    const { keys, verification_nonce: first } = await submit("update", seals.shares, nonce);
    await expectToOpen({ valid: seals.shares, invalid: keys });
    const { nonce: second } = await seals.world.data("delete", "a/sys/rekey/verify");
    await expect(submit("verify", keys, first)).rejects.toThrow("incorrect nonce");
    await expect(submit("verify", seals.shares, second)).rejects.toMatchObject({ code: "wrong_share" });
    expect(await submit("verify", keys, second)).toMatchObject({ complete: true });
    await expectToOpen({ valid: keys, invalid: seals.shares });
  });

  it("does not count the approvals of a cancelled one", async () => {
    const { nonce } = await write("init", NUMBERS);
    await write("update", { key: seals.shares[0], nonce });
    await seals.world.data("delete", "a/sys/rotate/root/init");
    expect(await write("init", NUMBERS)).toMatchObject({ progress: 0 });
    await expect(write("update", { key: seals.shares[1], nonce })).rejects.toThrow("incorrect nonce");
  });

  it("returns the new shares even if the outcome of its command is unknown", async () => {
    const { nonce } = await write("init", NUMBERS);
    await write("update", { key: seals.shares[0], nonce });
    const { store } = seals.world;
    const commit = store.commit.bind(store);
    store.commit = async (draft, options) => {
      store.commit = commit;
      await commit(draft, options);
      throw new OutcomeUnknownError("the leader did not answer");
    };
    const { keys, complete } = await write("update", { key: seals.shares[1], nonce });
    expect(complete).toBe(false);
    await expectToOpen({ valid: keys, invalid: seals.shares });
  });

  it("needs sudo, in the namespace with the seal itself", async () => {
    const { world } = seals;
    await world.write("a/sys/policies/acl/custodian", { policy: 'path "sys/*" { capabilities = ["update"] }' });
    const token = (await world.logIn("a/auth/token/create", { policies: ["custodian"] })).token;
    await expect(write("init", NUMBERS, token)).rejects.toMatchObject({ code: "permission_denied" });
    await addTenant(world, "a/b/");
    expect(await world.other.code("update", "a/b/sys/rekey/init", { body: NUMBERS })).toMatch(/only available in root/);
  });
});
