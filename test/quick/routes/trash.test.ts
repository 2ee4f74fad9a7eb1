/** Walks all routes that delete. The trash undoes each, or the route says why it does not. */
import { effectOf, type Operation, type PathDefinition, trashRuleOf } from "@strongroom/logical";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { type Answer, capturesOf, MOUNT_PATHS, type Route, RouteTable } from "./route-table.ts";
import { type Made, makeSample, pathNamed, SAMPLE_DELETIONS, type SampleDeletion, write } from "./sample-deletions.ts";
import { SAMPLE_BODIES, SAMPLE_NAME } from "./samples.ts";

/** The reads that a restore changes on purpose, or that differ by themselves. */
const UNCOMPARED: Readonly<Record<string, RegExp>> = {
  "A restored issuer publishes a CRL with a new number.": /^pki\/(?:.*\/)?(?:delta-)?crl(?:\/|$)/,
};

const TASKS = [
  "scheduler",
  "lease-tasks",
  "mount-sweep",
  "token-sweep",
  "mount-sweep",
  "namespace-sweep",
  "job-keeper",
];

/** A backup would be tried in each round of jobs. */
const SAMPLES = Object.fromEntries(Object.entries(SAMPLE_BODIES).filter(([name]) => !name.includes("/snapshot-auto/")));

const index = new RouteTable();
let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(async () => {
  restoreNetwork();
  await index.close();
});

function deletingOperations(definition: PathDefinition): readonly Operation[] {
  return (Object.keys(definition.operations) as Operation[]).filter((operation) => {
    const effect = effectOf(definition, operation);
    const deletes = effect.class === "deletion" || (effect.as === "delete" && effect.class !== "none");
    return operation === "delete" || deletes;
  });
}

function isKept({ mount, definition }: Route, operation: Operation): boolean {
  const system = index.node.core.systems.find((each) => each.mount.path === mount);
  return (system ? system.declaration(definition).trash : trashRuleOf(definition, operation)) !== undefined;
}

/** A fallback only explains a mistake. */
const DELETIONS = MOUNT_PATHS.flatMap((mount) => index.routes(mount))
  .filter(({ definition }) => !definition.fallback)
  .flatMap((route) =>
    deletingOperations(route.definition).map((operation) => ({ route, operation, name: route.name })),
  );
const KEPT = DELETIONS.filter(({ route, operation }) => isKept(route, operation));

/** Makes, deletes and restores the objects of one route, in a mount of its own. */
class Walk {
  readonly #table: RouteTable;
  readonly #route: Route;
  readonly #operation: Operation;
  readonly #sample: SampleDeletion;

  private constructor(table: RouteTable, { route, operation }: (typeof KEPT)[number]) {
    this.#table = table;
    this.#route = route;
    this.#operation = operation;
    this.#sample = SAMPLE_DELETIONS[route.name] ?? {};
  }

  static async start(deletion: (typeof KEPT)[number]): Promise<Walk> {
    const table = await new RouteTable().start([deletion.route.mount], SAMPLES);
    onTestFinished(() => table.close());
    await SAMPLE_DELETIONS[deletion.name]?.setUp?.(table);
    return new Walk(table, deletion);
  }

  async make(name: string): Promise<Required<Made>> {
    const { id = name, use = () => Promise.resolve() } = await (this.#sample.make ?? makeSample)(
      this.#table,
      name,
      this.#route,
    );
    await this.settle();
    return { id, use };
  }

  async delete(id: string): Promise<void> {
    const path = pathNamed(this.#route, id);
    await this.#table.awaited(path, this.#table.call(this.#operation, path, this.#sample.request?.(id).body));
    await this.settle();
  }

  async restore(id: string): Promise<Answer> {
    const answer = await this.#table.send("update", `sys/trash/restore/${this.#entryPath(id)}`);
    await this.settle();
    return answer;
  }

  /** Returns the paths of the entries that it has purged. */
  async purgeAll(): Promise<readonly string[]> {
    const { data } = await this.#table.send("read", "sys/trash");
    const { entries } = data as { entries: readonly { path: string; id: string }[] };
    for (const { path, id } of entries) await write(this.#table, `sys/trash/purge/${path}`, { id });
    await this.settle();
    return entries.map(({ path }) => path);
  }

  /** Also runs what tidies a mount, which must spare the trash. */
  async settle(): Promise<void> {
    for (const task of [...TASKS, ...TASKS]) await this.#table.node.core.background.run(task);
    const tidy = this.#table.routes(this.#route.mount).find(({ name }) => name.endsWith("/tidy/secret-id"));
    if (tidy !== undefined) await write(this.#table, tidy.name);
  }

  rowCount(): Promise<number> {
    return this.#table.node.store.rowCount();
  }

  /** Sends all reads and lists of the mount that change nothing, with these names. Of `sys/` only those of objects. */
  async reads(names: readonly string[]): Promise<Readonly<Record<string, Answer>>> {
    const { mount } = this.#route;
    const routes = this.#table.routes(mount);
    const lists = new Set(routes.map(({ definition }) => definition.object?.list));
    const answers: Record<string, Answer> = {};
    for (const route of routes) {
      const { definition } = route;
      const isAboutObject =
        definition.object !== undefined || lists.has(definition.pattern) || route.name === this.#route.name;
      if (mount === "sys/" && !isAboutObject) continue;
      for (const operation of ["read", "list"] as const) {
        if (!definition.operations[operation] || effectOf(definition, operation).class !== "none") continue;
        for (const path of new Set(["", ...names].map((name) => pathNamed(route, name)))) {
          if (Object.values(UNCOMPARED).some((paths) => paths.test(path))) continue;
          answers[`${operation} ${path}`] = await this.#table.send(operation, path);
        }
      }
    }
    return answers;
  }

  #entryPath(id: string): string {
    return this.#sample.request?.(id).entry ?? pathNamed(this.#route, id);
  }
}

/** Keeps the reads of the object with this ID. */
function about(id: string, reads: Readonly<Record<string, Answer>>): readonly (readonly [string, Answer])[] {
  return Object.entries(reads).filter(([request, { status }]) => status === 200 && request.split("/").includes(id));
}

it("each route that deletes has a trash, or the reason why it has none", () => {
  const sealed = index.node.core.systems.flatMap(({ withOwnSeal: system }) =>
    (system?.backend.paths ?? [])
      .filter((path) => deletingOperations(path).length > 0)
      .map((path) => ({
        name: path.pattern,
        kept: system?.declaration(path).trash !== undefined,
        why: path.withoutTrash,
      })),
  );
  const others = DELETIONS.map(({ name, route, operation }) => ({
    name,
    kept: isKept(route, operation),
    why: route.definition.withoutTrash,
  }));
  expect([...sealed, ...others].filter(({ kept, why }) => kept === Boolean(why))).toEqual([]);
});

it("each sample has a route with a trash", () => {
  expect(Object.keys(SAMPLE_DELETIONS).filter((name) => !KEPT.some((each) => each.name === name))).toEqual([]);
});

describe.each(KEPT.map((deletion) => [deletion.name, deletion] as const))("a deletion of %s", (_name, deletion) => {
  const { leaves: [leftRows] = [0] } = SAMPLE_DELETIONS[deletion.name] ?? {};
  // A route without a name deletes the only object of its kind, or all of them.
  const hasNeighbours =
    capturesOf(deletion.route).length > 0 || /^(?:pki|ssh\/config\/ca|identity)/.test(deletion.name);

  it("is undone, also beside a new neighbour, overwrites nothing, and leaves no row after its purge", async () => {
    const walk = await Walk.start(deletion);
    const { id, use } = await walk.make("doomed");
    const names = [id, SAMPLE_NAME, "default"];
    await use();
    await walk.purgeAll();
    const before = await walk.reads(names);
    await walk.delete(id);
    expect(await walk.reads(names), "the deletion changes a read").not.toEqual(before);
    expect(await walk.restore(id)).toMatchObject({ status: 200 });
    expect(await walk.reads(names)).toEqual(before);
    await use();
    expect(await walk.purgeAll(), "the restore takes the entry").toEqual([]);

    if (hasNeighbours) {
      const own = about(id, await walk.reads([id]));
      await walk.delete(id);
      const neighbour = await walk.make("neighbour");
      const theirs = about(neighbour.id, await walk.reads([neighbour.id]));
      expect(await walk.restore(id)).toMatchObject({ status: 200 });
      expect([about(id, await walk.reads([id])), about(neighbour.id, await walk.reads([neighbour.id]))]).toEqual([
        own,
        theirs,
      ]);
      await use();
      await neighbour.use();
    }

    await walk.delete(id);
    const successor = await walk.make("doomed");
    const taken = await walk.reads([successor.id]);
    expect(await walk.restore(id)).toMatchObject({
      status: 400,
      error: expect.stringMatching(/never overwrites/),
    });
    expect(await walk.reads([successor.id])).toEqual(taken);
    await walk.delete(successor.id);
    expect(await walk.purgeAll()).toHaveLength(2);

    const rows = await walk.rowCount();
    const last = await walk.make("doomed");
    await walk.delete(last.id);
    await walk.purgeAll();
    expect(await walk.restore(last.id)).toMatchObject({ status: 400 });
    expect((await walk.rowCount()) - rows).toBe(leftRows);
  });
});
