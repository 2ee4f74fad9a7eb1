/** Two nodes in memory with `userpass`, `approle`, a secret, and the policy `reader` that grants it. */
import { createHash } from "node:crypto";
import type { PasswordHasher } from "@strongroom/logical";
import { openCluster, type Role, type TestNode, wireCode } from "@strongroom/system/testing";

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
  const kdf = new CountingHasher();
  const cluster = await openCluster({ role, kdf, background: true });
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  await cluster.put("a", { v: 1 });
  await cluster.policy("reader", { "secret/data/*": "read" });
  for (const type of ["userpass", "approle"]) await cluster.write(`sys/auth/${type}`, { type });
  return { node: cluster.node, time: cluster.time, kdf };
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
