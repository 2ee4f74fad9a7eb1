/** Two nodes in memory with `userpass`, `approle`, a secret, and the policy `reader` that grants it. */
import { createHash } from "node:crypto";
import { approleFactory, userpassFactory } from "@strongroom/auth";
import type { PasswordHasher } from "@strongroom/logical";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { openPair, type Role, type TestNode, wireCode } from "@strongroom/system/testing";

const digest = (password: Uint8Array): string => createHash("sha256").update(password).digest("hex");

/** Counts its calls; a fast digest replaces the slow one. */
export class CountingHasher implements PasswordHasher {
  verified: string[] = [];

  async hash(password: Uint8Array): Promise<string> {
    return digest(password);
  }

  async verify(password: Uint8Array, hash: string): Promise<boolean> {
    this.verified.push(hash === "" ? "nobody" : "somebody");
    return digest(password) === hash;
  }
}

/** Returns the node that has `role`, with its time and its hasher. */
export async function openPasswordMethods(role: Role) {
  const time = new VirtualTime();
  const kdf = new CountingHasher();
  const store = new MemoryStore({ clock: time, timers: time });
  const { node } = await openPair(role, [kvFactory, userpassFactory, approleFactory], { store, kdf });
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  await node.call("update", "secret/data/a", { body: { data: { v: 1 } } });
  await node.call("update", "sys/policies/acl/reader", {
    body: { policy: 'path "secret/data/*" { capabilities = ["read"] }' },
  });
  for (const type of ["userpass", "approle"]) await node.call("update", `sys/auth/${type}`, { body: { type } });
  return { node, time, kdf };
}

export async function login(node: TestNode, path: string, body: object) {
  const result = await node.call("update", path, { body, token: null });
  if (result.kind !== "data" || result.auth === undefined) throw new Error("no auth");
  const { clientToken, policies, metadata } = result.auth;
  return { token: Buffer.from(clientToken).toString(), policies, metadata };
}

export const refusal = (node: TestNode, path: string, body: object): Promise<string> =>
  wireCode(node.call("update", path, { body, token: null }));

export const readWith = (node: TestNode, token: string): Promise<string> =>
  wireCode(node.call("read", "secret/data/a", { token }));
