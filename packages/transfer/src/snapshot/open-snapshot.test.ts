import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { splitKey } from "@strongroom/seal";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { archiveOf, SnapshotWriter, sealWith, stateOf, tarOf, varint, withSums } from "../testing/snapshot-writer.ts";
import { readArchive } from "./archive.ts";
import { SnapshotError } from "./errors.ts";
import { ROW_BYTES_MAX } from "./limits.ts";
import { openSnapshot } from "./open-snapshot.ts";
import type { SealSources } from "./seal.ts";

const CONFIG = { type: "shamir", secret_shares: 3, secret_threshold: 2 };
const KEY = randomBytes(32);

async function sharesOf(key: Uint8Array): Promise<string[]> {
  return (await splitKey(key, { shares: 3, threshold: 2 })).map((share) => Buffer.from(share).toString("base64"));
}

function filled(config: object = CONFIG): SnapshotWriter {
  const writer = new SnapshotWriter(config);
  const entries = [
    { path: "secret/", type: "generic", uuid: "u1", accessor: "kv_1" },
    { path: "leaving/", type: "kv", uuid: "u2", tainted: true },
  ];
  writer.put("core/mounts", Buffer.concat([Buffer.from("G"), gzipSync(JSON.stringify({ entries }))]));
  writer.put("logical/u1/app", '{"password":"hunter2"}');
  writer.put("core/namespaces/n1", JSON.stringify({ id: "Ab1", path: "team/" }));
  writer.put("namespaces/n1/core/auth/u3", JSON.stringify({ path: "token/", type: "ns_token", uuid: "u3" }));
  return writer;
}

const shares = await sharesOf(KEY);
const writer = filled();
const members = await writer.members(sealWith(KEY));
const file = archiveOf(members);

async function open(
  bytes: Buffer,
  given = shares,
  more: Partial<SealSources> & { base?: string; chunk?: number } = {},
) {
  const { chunk = 4096, base } = more;
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunk) }, (_, i) =>
    bytes.subarray(i * chunk, (i + 1) * chunk),
  );
  const archive = await readArchive(Readable.from(chunks));
  return openSnapshot(archive, { askShare: async ({ number }) => given[number - 1] ?? "", ...more }, base);
}

/** Returns the secret of the snapshot, or the message with which it is refused. */
async function outcomeOf(...args: Parameters<typeof open>): Promise<string | undefined> {
  try {
    const { mounts } = await open(...args);
    return mounts[0]?.rows.get("app")?.json().text("password");
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error;
    expect(error.message).toMatch(/ Nothing was changed\.$/);
    for (const share of shares) expect(error.message).not.toContain(share.slice(0, 12));
    return error.message;
  }
}

/** Has another state, and the plain sums that fit it. */
const withState = (state: Buffer) => archiveOf([...members, ...withSums(state)].slice(3));

describe("a snapshot", () => {
  it("has its mounts and namespaces, without those that are being removed", async () => {
    const snapshot = await open(file);
    expect(snapshot).toMatchObject({ clusterId: "the-cluster", index: 77, savedMs: 1_800_000_000_000 });
    expect(snapshot.mounts.map(({ path, type, rows }) => [path, type, rows.prefix])).toEqual([
      ["secret/", "kv", "logical/u1/"],
      ["team/auth/token/", "auth/token", "namespaces/n1/sys/token/"],
    ]);
  });

  it("has only the imported namespace, with paths below it", async () => {
    expect((await open(file, shares, { base: "team/" })).mounts.map(({ path }) => path)).toEqual(["auth/token/"]);
    expect(await outcomeOf(file, shares, { base: "other/" })).toContain("has no namespace other/");
  });

  it("opens with any two shares, in base64 or hexadecimal, however its bytes arrive", async () => {
    const encodings = fc.constantFrom("hex", "base64");
    await fc.assert(
      fc.asyncProperty(
        fc.shuffledSubarray(shares, { minLength: 2 }),
        encodings,
        fc.integer({ min: 1, max: 600 }),
        async (some, encoding, chunk) => {
          const texts = some.map((share) => ` ${Buffer.from(share, "base64").toString(encoding)}\r`);
          expect(await outcomeOf(file, texts, { chunk })).toBe("hunter2");
        },
      ),
      { numRuns: 20 },
    );
  });

  it("opens with a lone share", async () => {
    const lone = await filled({ secret_shares: 1, secret_threshold: 1 }).members(sealWith(KEY));
    expect(await outcomeOf(archiveOf(lone), [KEY.toString("hex")])).toBe("hunter2");
  });

  it("opens with the shares of the root key if it stores none, as before Vault 1.3", async () => {
    const old = filled();
    const bytes = archiveOf(await old.members(sealWith(old.rootKey), { storesRootKey: false }));
    expect(await outcomeOf(bytes, await sharesOf(old.rootKey))).toBe("hunter2");
    expect(await outcomeOf(bytes)).toContain("at least one is wrong");
  });

  it("reads no row once it is closed", async () => {
    const snapshot = await open(file);
    snapshot.close();
    expect(() => snapshot.root.get("logical/u1/app")?.bytes()).toThrow("do not open it");
  });
});

describe("bad input has a message of its own:", () => {
  const [first = "", second = ""] = shares;
  const wrong = Buffer.from(second, "base64").map((byte, index) => (index === 0 ? byte ^ 1 : byte));

  it.each([
    ["a missing share", [first], "Unseal share 2 is missing: the snapshot needs 2"],
    ["a wrong share", [first, Buffer.from(wrong).toString("base64")], "at least one is wrong"],
    ["a repeated share", [first, first], "Share 2 repeats share 1"],
    ["a token in place of a share", [first, "hvs.nothing"], "neither hexadecimal nor base64"],
    ["a short share", [first, "abcd"], "has 33 bytes"],
  ])("%s", async (_title, given, message) => {
    expect(await outcomeOf(file, given)).toContain(message);
  });

  it("recovery shares, and a seal block that does not fit", async () => {
    const auto = async (type: string) => archiveOf(await filled({ type }).members(sealWith(KEY)));
    const config = (source: string) => ({ sealConfig: { name: "vault.hcl", source } });
    const transit = await auto("transit");
    expect(await outcomeOf(transit)).toContain("recovery shares, which decrypt nothing");
    expect(await outcomeOf(transit, [], config('seal "awskms" {}'))).toContain('needs a block seal "transit"');
    expect(await outcomeOf(transit, [], config("seal {{"))).toContain("vault.hcl: line 1");
    expect(await outcomeOf(file, shares, config('seal "transit" {}'))).toContain("Leave out -seal-config");
    expect(await outcomeOf(await auto("ocikms"))).toContain("migrate the source to unseal shares");
    // The variables of the destination do not complete the block.
    const environment = { VAULT_ADDR: "http://127.0.0.1:1", VAULT_TOKEN: "ours" };
    const lacksAddress = { ...config('seal "transit" { key_name = "k" }'), environment };
    expect(await outcomeOf(transit, [], lacksAddress)).toContain("address is not set");
  });

  it.each([
    ["a text", Buffer.from("not a snapshot"), "is no snapshot of Vault's"],
    ["another archive", archiveOf([["README", Buffer.from("x")]]), "is no snapshot of Vault's"],
    ["no sealed sums", archiveOf([...members].slice(0, 3)), "lacks SHA256SUMS.sealed"],
    ["a member twice", archiveOf([...members, ...members]), "unknown member"],
    ["other content", archiveOf(new Map(members).set("meta.json", Buffer.from("{}"))), "its SHA-256 sums"],
    ["a large member", archiveOf([["meta.json", Buffer.alloc(2 ** 20 + 1)]]), "exceeds the limit of 1 MiB"],
    ["a large state", archiveOf([["PaxHeaders.0/state.bin", Buffer.alloc(1)]]), "exceeds the limit of 8192 MiB"],
    [
      "a large row",
      withState(Buffer.concat([varint(ROW_BYTES_MAX + 1), Buffer.alloc(ROW_BYTES_MAX + 1)])),
      "limit of 32 MiB",
    ],
    ["an endless tail", gzipSync(Buffer.concat([tarOf(members), Buffer.alloc(2 ** 21)])), "data follows"],
  ])("%s", async (_title, bytes, message) => {
    expect(await outcomeOf(bytes)).toContain(message);
  });

  it("a row that was removed, although the plain sums fit", async () => {
    const rows = new Map(writer.rows);
    rows.delete("logical/u1/app");
    expect(await outcomeOf(withState(stateOf(rows)))).toContain("the sums that the source has sealed");
  });
});

describe("a damaged file", () => {
  const flipped = (bytes: Buffer) =>
    fc.tuple(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 })).map(([at, mask]) => {
      const copy = Buffer.from(bytes);
      copy.writeUInt8(copy.readUInt8(at) ^ mask, at);
      return copy;
    });

  it("is called cut wherever it ends", async () => {
    await fc.assert(
      fc.asyncProperty(fc.nat(file.length - 1), async (length) => {
        expect(await outcomeOf(file.subarray(0, length))).toContain("is cut short");
      }),
    );
  });

  it("is refused or gives the same rows, whichever byte of gzip or tar is changed", async () => {
    const files = fc.oneof(
      flipped(file),
      flipped(tarOf(members)).map((tar) => gzipSync(tar)),
    );
    await fc.assert(
      fc.asyncProperty(files, async (bytes) => {
        expect(await outcomeOf(bytes)).toMatch(/^hunter2$|^The (?:snapshot|file) /);
      }),
      { numRuns: 300 },
    );
  });

  it("is refused whichever byte of its state is changed, although the plain sums fit", async () => {
    await fc.assert(
      fc.asyncProperty(flipped(stateOf(writer.rows)), async (state) => {
        expect(await outcomeOf(withState(state))).toMatch(/Nothing was changed/);
      }),
      { numRuns: 300 },
    );
  });
});
