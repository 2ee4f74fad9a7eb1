import { Gpg } from "@strongroom/seal/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

type Body = Record<string, unknown>;

let gpg: Gpg;
let keys: string[];
let node: TestNode;

beforeAll(() => {
  gpg = new Gpg();
  keys = ["ana", "bo"].map((name) => gpg.createKey(name));
});
afterAll(() => gpg.close());
beforeEach(() => {
  node = new TestNode([]);
});

const call = async (operation: "read" | "update" | "delete", path: string, options = {}): Promise<Body> =>
  bodyOf(await node.call(operation, path, options)) as Body;

const decrypted = (messages: unknown): string[] =>
  (messages as string[]).map((message) => gpg.decrypt(Buffer.from(message, "base64")));

async function opensWith(shares: readonly string[]): Promise<boolean> {
  await node.call("update", "sys/seal");
  for (const key of shares) await wireCode(node.call("update", "sys/unseal", { body: { key } }));
  return !node.barrier.sealed;
}

describe("PGP keys", () => {
  it("of custodians are the only way to the shares and the root token of a new cluster", async () => {
    const body = { secret_shares: 2, secret_threshold: 2, pgp_keys: keys, root_token_pgp_key: keys[1] };
    const made = await call("update", "sys/init", { body });
    const [token] = decrypted([made["root_token"]]);
    expect(Buffer.from((made["keys"] as string[])[0] ?? "", "hex").toString("base64")).toBe(
      (made["keys_base64"] as string[])[0],
    );
    for (const key of decrypted(made["keys_base64"])) await node.call("update", "sys/unseal", { body: { key } });
    expect(await call("read", "auth/token/lookup-self", { token })).toMatchObject({ policies: ["root"] });
  });

  it("receive the shares of a rekey, which are backed up until they are deleted", async () => {
    await node.initialize();
    const fingerprints = ["ana", "bo"].map((name) => gpg.fingerprint(name).toLowerCase());
    for (const prefix of ["rekey", "rotate/root"]) {
      const body = { secret_shares: 2, secret_threshold: 2, pgp_keys: keys, backup: true };
      const { nonce } = await call("update", `sys/${prefix}/init`, { body });
      const given = (key: string | undefined) => call("update", `sys/${prefix}/update`, { body: { key, nonce } });
      expect(await given(node.unsealKeys[0])).toMatchObject({ pgp_fingerprints: fingerprints, backup: true });
      const made = await given(node.unsealKeys[1]);
      expect(made).toMatchObject({ complete: true, pgp_fingerprints: fingerprints, backup: true });
      const shares = decrypted(made["keys_base64"]);

      const stored = (await call("read", `sys/${prefix}/backup`)) as { keys: Record<string, string[]>; nonce: string };
      expect(stored.nonce).toBe(nonce);
      expect(fingerprints.flatMap((name) => stored.keys[name])).toEqual(made["keys"]);
      await node.call("delete", `sys/${prefix}/backup`);
      expect(await wireCode(node.call("read", `sys/${prefix}/backup`))).toMatch(/no backed-up keys/);
      expect(await opensWith(shares)).toBe(true);
      node.unsealKeys = shares;
    }
  });

  it("are checked before anything changes", async () => {
    const body = { secret_shares: 2, secret_threshold: 2 };
    for (const pgp of [["AAAA", "AAAA"], keys.slice(1), "keybase:ana", [keys[0], 1]]) {
      expect(await wireCode(node.call("update", "sys/init", { body: { ...body, pgp_keys: pgp } }))).toMatch(/pgp/);
    }
    const labels = { ...body, custodians: ["Ana", "Ana"] };
    expect(await wireCode(node.call("update", "sys/init", { body: labels }))).toMatch(/same label/);
    expect(await call("read", "sys/init")).toEqual({ initialized: false });
  });
});
