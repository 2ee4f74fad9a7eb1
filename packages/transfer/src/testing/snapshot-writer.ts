/** Writes small snapshots in Vault's form, so that tests can damage any layer of one. */
import { createHash, randomBytes } from "node:crypto";
import { gzipSync } from "node:zlib";
import { gcmSeal } from "../snapshot/gcm.ts";

type Field = readonly [number: number, value: number | string | Uint8Array];

/** A snapshot before it is packed. A test changes its rows or its members in between. */
export class SnapshotWriter {
  /** The stored values by path. */
  readonly rows: Map<string, Buffer> = new Map();
  readonly rootKey: Buffer = randomBytes(32);
  readonly #termKey = randomBytes(32);

  /** `config` is the row `core/seal-config`. */
  constructor(config: object) {
    const keyring = JSON.stringify({ Keys: [{ Term: 2, Value: this.#termKey.toString("base64") }] });
    this.rows.set("core/seal-config", Buffer.from(JSON.stringify(config)));
    this.rows.set("core/keyring", encrypted(this.rootKey, "core/keyring", Buffer.from(keyring)));
    this.put("core/cluster/local/info", JSON.stringify({ id: "the-cluster" }));
  }

  put(path: string, value: string | Uint8Array): void {
    this.rows.set(path, encrypted(this.#termKey, path, Buffer.from(value)));
  }

  /** Stores the root key, and returns the members of the archive. `seal` makes a seal blob. */
  async members(
    seal: (plaintext: Buffer) => Promise<Buffer>,
    { storesRootKey = true }: { readonly storesRootKey?: boolean } = {},
  ): Promise<Map<string, Buffer>> {
    const list = Buffer.from(JSON.stringify([this.rootKey.toString("base64")]));
    if (storesRootKey) this.rows.set("core/hsm/barrier-unseal-keys", await seal(list));
    const members = withSums(stateOf(this.rows));
    // The sealed lines have the other order.
    const lines = String(members.get("SHA256SUMS")).trim().split("\n").reverse();
    return members.set("SHA256SUMS.sealed", await seal(Buffer.from(`${lines.join("\n")}\n`)));
  }
}

/** Returns the function that makes the seal blobs of unseal shares. */
export function sealWith(key: Uint8Array): (plaintext: Buffer) => Promise<Buffer> {
  return async (plaintext) => protobuf([1, gcmSeal(key, plaintext)]);
}

export function stateOf(rows: ReadonlyMap<string, Buffer>): Buffer {
  const sorted = [...rows].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  const messages = sorted.map(([path, value]) => protobuf([1, path], [2, value]));
  return Buffer.concat(messages.flatMap((message) => [varint(message.length), message]));
}

/** Returns the members that need no key. */
export function withSums(state: Buffer): Map<string, Buffer> {
  const members = new Map<string, Buffer>([
    ["meta.json", Buffer.from(JSON.stringify({ Version: 1, Index: 77, Size: state.length }))],
    ["state.bin", state],
  ]);
  const lines = [...members].map(([name, bytes]) => `${createHash("sha256").update(bytes).digest("hex")}  ${name}\n`);
  return members.set("SHA256SUMS", Buffer.from(lines.join("")));
}

export function tarOf(members: Iterable<readonly [string, Buffer]>): Buffer {
  const parts = [...members].flatMap(([name, bytes]) => {
    const header = Buffer.alloc(512);
    header.write(name);
    header.write(bytes.length.toString(8).padStart(11, "0"), 124);
    header.write((1_800_000_000).toString(8).padStart(11, "0"), 136);
    return [header, bytes, Buffer.alloc((512 - (bytes.length % 512)) % 512)];
  });
  return Buffer.concat([...parts, Buffer.alloc(1024)]);
}

export function archiveOf(members: Iterable<readonly [string, Buffer]>): Buffer {
  return gzipSync(tarOf(members));
}

export function protobuf(...fields: readonly Field[]): Buffer {
  const parts = fields.flatMap(([number, value]) => {
    if (typeof value === "number") return [varint(number * 8), varint(value)];
    return [varint(number * 8 + 2), varint(Buffer.byteLength(value)), Buffer.from(value)];
  });
  return Buffer.concat(parts);
}

export function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

function encrypted(key: Uint8Array, path: string, plaintext: Buffer): Buffer {
  return Buffer.concat([Buffer.of(0, 0, 0, 2, 2), gcmSeal(key, plaintext, path)]);
}
