/** Plays the same requests in two worlds that differ only in their stored values. In one of them, every guess is right. */
import { asError } from "@strongroom/runtime";
import fc from "fast-check";
import { expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { editOf } from "../testing/scenes/changes.ts";
import { proposerScene, requestOf } from "../testing/scenes/proposers.ts";
import { bodyOf } from "../testing/test-node.ts";

type Request = Parameters<typeof requestOf>[2];

interface Step {
  readonly kind: "put" | "patch" | "change" | "promote" | "delete" | "edit" | "approve";
  readonly name: string;
  readonly key: string;
  readonly guess: unknown;
  readonly pick: number;
}

const GUESS = "guess";
const NAMES = ["shop/prod/env", "shop/prod/copy", "shop/prod/new", "shop/dev/env"];
const STEP: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom(
    "put",
    "patch",
    "patch",
    "change",
    "change",
    "promote",
    "delete",
    "edit",
    "approve",
    "approve",
    "approve",
  ),
  name: fc.constantFrom("shop/prod/env", "shop/prod/env", "shop/prod/env", ...NAMES),
  key: fc.constantFrom("a", "a", "a", "b", "tied"),
  guess: fc.constantFrom(GUESS, GUESS, GUESS, null, { inner: GUESS }),
  pick: fc.nat(5),
});

/** A request waits while its key gets the guess, which changes the value in only one world. Few drawn sequences do that. */
const RACES: readonly (readonly Step["kind"][])[] = [
  ["patch", "patch", "approve"],
  ["patch", "edit", "approve"],
  ["change", "change", "approve"],
  ["change", "edit", "approve"],
];
const EXAMPLES = RACES.map((kinds): [Step[]] => [
  kinds.map((kind) => ({ kind, name: "shop/prod/env", key: "a", guess: GUESS, pick: 0 })),
]);

class World {
  /** All that the proposer has been told. */
  readonly answers: string[] = [];
  readonly #cluster: MemoryCluster;
  readonly #newValue: () => unknown;
  readonly #asked: { readonly accessor: string }[] = [];

  private constructor(cluster: MemoryCluster, newValue: () => unknown) {
    this.#cluster = cluster;
    this.#newValue = newValue;
  }

  static async open(newValue: () => unknown): Promise<World> {
    const cluster = await proposerScene(async (world) => {
      for (const name of ["shop/prod/env", "shop/dev/env"])
        await world.put(name, { a: newValue(), b: newValue(), tied: newValue() });
      await world.put("own/env", { a: GUESS, b: GUESS, tied: GUESS });
      await world.write("secret/references/shop/prod/copy", { keys: { tied: "secret/shop/prod/env#tied" } });
      await world.write("sys/expiring/mark/secret/data/shop/prod/env");
    });
    return new World(cluster, newValue);
  }

  async play(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      await this.#take(step);
      await this.#cluster.pass(2);
      await this.#ask(["read", "sys/approvals?mine=true"]);
    }
    for (const id of this.#asked)
      for (const values of [false, true]) await this.#ask(["update", "sys/control-group/request", { ...id, values }]);
    for (const name of NAMES) for (const look of looksAt(name)) await this.#ask(look);
    for (const path of ["sys/expiring", "sys/watch/secret/shop/", "sys/trash"]) await this.#ask(["read", path]);
    await this.#ask(["update", "sys/key-search", { folder: "secret/shop", text: "*" }]);
    await this.#revertLast();
    await this.#cluster.close();
  }

  async #revertLast(): Promise<void> {
    const log: Request = ["read", "sys/changes?path=secret/shop/prod/env"];
    const { changes } = bodyOf(await this.#cluster.call(...requestOf(this.#cluster, "pia", log))) as {
      changes: { id: string }[];
    };
    await this.#ask(["update", "sys/revert", { change: changes[0]?.id }]);
    const id = this.#asked.at(-1) ?? {};
    await this.#ask(["update", "sys/control-group/request", { ...id, values: true }]);
    await this.#approve(id);
    await this.#ask(["update", "sys/control-group/request", id]);
    await this.#ask(["read", "sys/changes?path=secret/"]);
  }

  async #take({ kind, name, key, guess, pick }: Step): Promise<void> {
    const path = `secret/data/${name}`;
    const data = { [key]: kind === "promote" ? GUESS : guess };
    switch (kind) {
      case "put":
      case "patch":
        return await this.#ask([kind === "put" ? "update" : kind, path, { data }]);
      case "delete":
        return await this.#ask([kind, path]);
      case "change":
      case "promote": {
        const secrets = [await editOf(this.#cluster, name, { set: data })];
        const source = { path: `secret/data/${pick % 3 === 0 ? "shop/dev" : "own"}/env`, version: 1 };
        const sources = kind === "promote" ? { [path]: source } : undefined;
        return await this.#ask(["update", "sys/change", { secrets, sources, apply_on_approval: true }]);
      }
      case "edit": {
        // In one world, the editor writes the value that is there already.
        const set = { [key === "tied" ? "a" : key]: this.#newValue() };
        const body = { secrets: [await editOf(this.#cluster, name, { set })], apply_on_approval: true };
        const result = await this.#cluster.callAs("ann", "update", "sys/change", { body });
        if (result.kind === "data" && result.wrap) await this.#approve({ accessor: result.wrap.accessor });
        return;
      }
      case "approve": {
        const id = this.#asked[pick % this.#asked.length];
        if (id === undefined) return;
        await this.#approve(id);
        return await this.#ask(["update", "sys/approvals/run", id]);
      }
    }
  }

  async #approve(id: object): Promise<void> {
    await this.#cluster.code(...requestOf(this.#cluster, "bob", ["update", "sys/control-group/authorize", id]));
  }

  async #ask(request: Request): Promise<void> {
    let answer: unknown;
    try {
      const result = await this.#cluster.call(...requestOf(this.#cluster, "pia", request));
      if (result.kind === "data" && result.wrap) this.#asked.push({ accessor: result.wrap.accessor });
      answer = { ...result, wrap: undefined, data: bodyOf(result) };
    } catch (error) {
      answer = asError(error).message;
    }
    this.answers.push(JSON.stringify([request[1], answer]));
  }
}

function looksAt(name: string): readonly Request[] {
  const destination = { destination: "secret/own/taken" };
  return [
    ...["data", "metadata", "subkeys", "references", "rotation"].map(
      (each): Request => ["read", `secret/${each}/${name}`],
    ),
    ...[1, 2].map((depth): Request => ["read", `secret/subkeys/${name}?depth=${depth}`]),
    ["list", `secret/references/${name.slice(0, name.lastIndexOf("/"))}/`],
    ["update", "sys/batch-read", { paths: [`secret/data/${name}`, `secret/subkeys/${name}`], depth: 1 }],
    ["update", `secret/copy/${name}`, destination],
    ["update", `secret/move/${name}`, destination],
    ["update", "secret/references/own/taken", { keys: { a: `secret/${name}#a` } }],
    ["read", "secret/data/own/taken"],
  ];
}

it("gives a proposer the same answers in two worlds that differ only in their stored values", async () => {
  const told: string[] = [];
  const property = fc.asyncProperty(fc.array(STEP, { maxLength: 14, size: "max" }), async (steps) => {
    let count = 0;
    const guessed = await World.open(() => GUESS);
    const other = await World.open(() => (++count % 2 === 0 ? "x".repeat(count) : { inner: { [count]: count } }));
    for (const world of [guessed, other]) await world.play(steps);
    expect(other.answers).toEqual(guessed.answers);
    told.push(...other.answers);
  });
  await fc.assert(property, {
    seed: Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1),
    numRuns: EXAMPLES.length + 12,
    examples: EXAMPLES,
    unbiased: true,
  });
  const cases = [
    '"state":"done"',
    '"written"',
    "was changed after",
    "it was changed",
    "follows",
    "no approver",
    '"operation":"revert"',
    "read the source",
  ];
  expect(cases.filter((text) => !told.some((answer) => answer.includes(text)))).toEqual([]);
});
