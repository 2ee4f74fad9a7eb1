/** The requests that copy a secret, for a plan. It reads no value, and so cannot know of those that end versions. */
import type { Plan } from "./copy-secrets.ts";
import { type KvMount, kvPath } from "./items.ts";
import type { Need, Rights } from "./rights.ts";

type NeedsOf = (mount: KvMount, name: string, exists: boolean) => readonly Need[];

/** Returns the first refusal of each secret that has one, by its path. */
export async function refusedSecrets(
  rights: Rights,
  mounts: Plan["mounts"],
  needsOf: NeedsOf,
): Promise<ReadonlyMap<string, string>> {
  const secrets = mounts.flatMap(({ mount, names, existing }) =>
    names.map((name) => ({ path: mount.path + name, needs: needsOf(mount, name, existing.has(name)) })),
  );
  const refusals = await rights.refusals(secrets.flatMap(({ needs }) => needs));
  const refused = new Map<string, string>();
  for (const { path, needs } of secrets) {
    const reason = needs.map((need) => refusals.get(need)).find((each) => each !== undefined);
    if (reason !== undefined) refused.set(path, reason);
  }
  return refused;
}

export function sourceNeeds(mount: KvMount, name: string): readonly Need[] {
  const value = { operation: "read", path: kvPath(mount, "data", name) } as const;
  return mount.versioned ? [{ ...value, path: kvPath(mount, "metadata", name), ignoresGates: true }, value] : [value];
}

/** `restores`: the destination takes a whole history in one request. Each copy is read back. */
export function targetNeeds({ restores }: { readonly restores: boolean }): NeedsOf {
  return (mount, name, exists) => {
    const folder = `${exists ? "update" : "create"} ${mount.path}${name.slice(0, name.lastIndexOf("/") + 1)}`;
    const write = (section: string, ...capabilities: string[]): Need => ({
      operation: "update",
      path: kvPath(mount, section, name),
      capabilities,
      folder,
    });
    const plain = (need: Need): Need => ({ ...need, ignoresGates: true });
    const reads = sourceNeeds(mount, name).map(plain);
    if (exists || !mount.versioned) return [write("data", exists ? "update" : "create"), ...reads];
    const metadata = plain(write("metadata", "create"));
    // The write of its settings creates the secret, so its first version is an update.
    if (!restores) return [metadata, write("data", "update"), ...reads];
    return [write("restore", "update", "sudo"), plain(write("data", "create")), metadata, ...reads];
  };
}
