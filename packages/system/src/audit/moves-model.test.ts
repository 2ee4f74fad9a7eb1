/** Compares searches after random moves, copies, swaps and reuses of names with a model that carries each secret's readers along. */
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { SecretHistory } from "@strongroom/core/history";
import { readSnapshot } from "@strongroom/storage";
import fc from "fast-check";
import { expect, it } from "vitest";
import { MovingSecrets } from "../testing/moving-secrets.ts";
import { emptyTrash } from "../testing/scenes/trash.ts";

/** A purged secret leaves no row, so a secret that is written again under the same name counts as the same one. */
interface Secret {
  exists: boolean;
  /** Its own readers, those of its originals until the copy, and those of its copies. */
  readonly readers: Set<number>;
  /** The readers that a copy of it inherits. */
  readonly inherited: Set<number>;
  readonly original?: Secret;
}

const MOUNTS = ["kv", "other", "third"];
const FOLDERS = ["a/", "b/", "a/a/"];
const NAMES = FOLDERS.flatMap((folder) => [`${folder}x`, `${folder}y`]);
const index = fc.nat(60);
const KINDS = ["put", "read", "read", "delete", "move", "copy", "swap", "move/", "copy/", "remount"] as const;
const STEP = fc.record({ kind: fc.constantFrom(...KINDS), mount: index, name: index, toMount: index, toName: index });
type Step = typeof STEP extends fc.Arbitrary<infer T> ? T : never;

const pick = <T>(from: readonly T[], at: number): T => from[at % from.length] as T;
const routed = (path: string, route: string): string => path.replace("/", `/${route}/`);
const sorted = (readers: Iterable<number>): number[] => [...new Set(readers)].sort((a, b) => a - b);

class Model {
  readonly mounts = ["kv", "other"];
  readonly secrets = new Map<string, Secret>();
  readonly reads: { reader: number; path: string; timeMs: number; secret: Secret }[] = [];

  get existing(): string[] {
    return [...this.secrets].flatMap(([path, { exists }]) => (exists ? path : []));
  }

  at(path: string): Secret {
    const secret = this.secrets.get(path) ?? { exists: false, readers: new Set(), inherited: new Set() };
    this.secrets.set(path, secret);
    return secret;
  }

  read(path: string, timeMs: number): void {
    const [reader, secret] = [this.reads.length + 1, this.at(path)];
    this.reads.push({ reader, path, timeMs, secret });
    secret.inherited.add(reader);
    for (let each: Secret | undefined = secret; each; each = each.original) each.readers.add(reader);
  }

  transfer(kind: string, from: string, to: string): void {
    const original = this.at(from);
    const [readers, inherited] = [new Set(original.inherited), new Set(original.inherited)];
    if (kind === "move") this.secrets.delete(from);
    this.secrets.set(to, kind === "move" ? original : { exists: true, readers, inherited, original });
  }

  below(folder: string): string[] {
    return [...this.secrets.keys()].filter((path) => path.startsWith(folder));
  }
}

async function transferFolder(world: MovingSecrets, model: Model, kind: string, [from, to]: [string, string]) {
  const sources = model.existing.filter((path) => path.startsWith(from));
  const targetOf = (path: string): string => to + path.slice(from.length);
  // A name that the same request frees is taken or not, by the order of the list.
  if (sources.length === 0 || to.startsWith(from) || sources.some((path) => sources.includes(targetOf(path)))) return;
  await world.write(routed(from, kind).slice(0, -1), { destination: to, recursive: true, skip_existing: true });
  for (const path of sources) if (!model.at(targetOf(path)).exists) model.transfer(kind, path, targetOf(path));
}

async function remount(world: MovingSecrets, model: Model, from: string) {
  const [to = ""] = MOUNTS.filter((each) => !model.mounts.includes(each));
  await world.write("sys/remount", { from, to });
  model.mounts[model.mounts.indexOf(from)] = to;
  for (const path of model.below(`${from}/`)) model.transfer("move", path, to + path.slice(from.length));
}

/** The three moves of a batch have one time. */
async function swap(world: MovingSecrets, model: Model, one: string, other: string) {
  const spare = `${model.mounts[0]}/spare`;
  const moves = [
    [one, spare],
    [other, one],
    [spare, other],
  ] as const;
  const writes = Object.fromEntries(moves.map(([from, destination]) => [routed(from, "move"), { destination }]));
  await world.write("sys/batch-write", { writes });
  for (const [from, to] of moves) model.transfer("move", from, to);
}

async function perform(world: MovingSecrets, model: Model, { kind, ...step }: Step): Promise<void> {
  const [mount, toMount] = [pick(model.mounts, step.mount), pick(model.mounts, step.toMount)];
  const [some, target] = [pick(model.existing, step.name), `${toMount}/${pick(NAMES, step.toName)}`];
  if (kind === "put" || some === undefined) {
    await world.write(routed(target, "data"), { data: { value: "any" } });
    model.at(target).exists = true;
  } else if (kind === "read") {
    await world.read(routed(some, "data"), model.reads.length + 1);
    model.read(some, world.time.wallMs());
  } else if (kind === "delete") {
    await world.call("delete", routed(some, "metadata"));
    await emptyTrash(world.node);
    model.at(some).exists = false;
  } else if (kind === "remount") await remount(world, model, mount);
  else if (kind.endsWith("/")) {
    const folders: [string, string] = [
      `${mount}/${pick(FOLDERS, step.name)}`,
      `${toMount}/${pick(FOLDERS, step.toName)}`,
    ];
    await transferFolder(world, model, kind.slice(0, -1), folders);
  } else if (kind === "swap") {
    const other = pick(model.existing, step.toName);
    if (other !== some) await swap(world, model, some, other);
  } else if (!model.at(target).exists) {
    await world.write(routed(some, kind), { destination: target });
    model.transfer(kind, some, target);
  }
}

async function check(world: MovingSecrets, model: Model): Promise<void> {
  for (const path of model.existing) {
    const { readers } = model.at(path);
    const atPath = model.reads.flatMap((read) => (read.path === path ? read.reader : []));
    expect(await world.readers(path), path).toEqual(sorted([...readers, ...atPath]));
    for (const wider of [path.replace(/[^/]*$/, ""), path.replace(/\/.*/, "/"), `*/${path.at(-1)}`]) {
      const reads = await world.reads(wider);
      const found = reads.filter((read) => (read.present_paths ?? [read.path]).includes(routed(path, "data")));
      expect(sorted(found.map(({ reader }) => reader)), `${path} in ${wider}`).toEqual(
        expect.arrayContaining([...readers]),
      );
    }
  }
  const snapshot = world.node.store.localSnapshot();
  await readSnapshot(snapshot, async (tx) => {
    const history = new SecretHistory(world.node.services, tx, ROOT_NAMESPACE);
    const firstOf = (secret: Secret): Secret => (secret.original ? firstOf(secret.original) : secret);
    for (const { path, timeMs, secret } of model.reads) {
      const places = await history.placesOf(routed(path, "data"), timeMs);
      const pathsWhere = (test: (each: Secret) => boolean): string[] =>
        [...model.secrets].flatMap(([at, each]) => (test(each) ? routed(at, "data") : [])).sort();
      const own = places.filter(({ relation }) => relation.kind === "itself");
      const related = places.filter(({ relation }) => relation.kind !== "replacement");
      expect(own.map((each) => each.path)).toEqual(pathsWhere((each) => each === secret));
      expect(related.map((each) => each.path).sort()).toEqual(pathsWhere((each) => firstOf(each) === firstOf(secret)));
    }
  }).finally(() => snapshot.release());
}

it("finds exactly the readers of a secret under its present name, whatever was moved or copied", async () => {
  const property = fc.asyncProperty(fc.array(STEP, { minLength: 10, maxLength: 40, size: "max" }), async (steps) => {
    const [world, model] = [await MovingSecrets.open(), new Model()];
    for (const step of steps) await perform(world, model, step);
    await check(world, model);
  });
  await fc.assert(property, { numRuns: 20 });
});
