/** Two editors and two protected folders, for tests of changes. */
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";
import { bodyOf, type CallOptions, wrapOf } from "../test-node.ts";

export interface Edit {
  readonly path: string;
  readonly version: number;
  readonly created_time?: string | undefined;
  readonly set?: Readonly<Record<string, unknown>>;
  readonly remove?: readonly string[];
}

/**
 * Ann and eve edit `secret/` through shares, and have the policy `own`, which does not exist yet. Bob approves `prod/` and may
 * read it. Cat approves `pay/`, and may read nothing. Root writes both directly.
 */
export async function changeScene(): Promise<MemoryCluster> {
  const world = await openCluster({ role: "leader" });
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  for (const name of ["ann", "bob", "cat", "eve"]) await world.person(name, ["own"]);
  for (const share of ["editor:ann", "editor:eve", "prod/viewer:bob"]) await world.write(`sys/shares/secret/${share}`);
  for (const [folder, approver] of Object.entries({ prod: "bob", pay: "cat" }))
    await world.write(`sys/protections/secret/${folder}`, { approvers: [approver], direct: ["policy:root"] });
  return world;
}

/** Returns an edit of the version that a secret below `secret/` has now. */
export async function editOf(world: MemoryCluster, name: string, keys: Pick<Edit, "set" | "remove">): Promise<Edit> {
  const path = `secret/data/${name}`;
  const read = await world.read<{ data: unknown; metadata: Edit } | undefined>(path);
  const { version = 0, created_time } = read?.data ? read.metadata : {};
  return { path, version, created_time, ...keys };
}

export async function sendChange(
  world: MemoryCluster,
  person: string,
  secrets: readonly Edit[],
  options?: CallOptions,
): Promise<unknown> {
  return bodyOf(await world.callAs(person, "update", "sys/change", { body: { secrets }, ...options }));
}

/** Sends a change that a gate holds, and returns its wrapping token. `applies` is its `apply_on_approval`. */
export async function holdChange(
  world: MemoryCluster,
  secrets: readonly Edit[],
  { person = "ann", applies = true }: { readonly person?: string; readonly applies?: boolean } = {},
): Promise<ReturnType<typeof wrapOf>> {
  return wrapOf(await world.callAs(person, "update", "sys/change", { body: { secrets, apply_on_approval: applies } }));
}
