/** Random chains of copies and references, against a model of who knows which value. */
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { works } from "./restored-site.ts";
import { Site } from "./site.ts";

const PEOPLE = ["ann", "bob", "eve"];
const KINDS = [
  "read",
  "copy",
  "move",
  "copy folder",
  "move folder",
  "write",
  "delete",
  "remount",
  "unmount",
  "follow",
  "unfollow",
] as const;
/** The numbers choose an existing secret, and a person or a new path. */
type Step = readonly [kind: (typeof KINDS)[number], first: number, second: number];

const STEP = fc.tuple(fc.constantFrom("read", "read", "copy", "move", "follow", ...KINDS), fc.nat(7), fc.nat(7));
/** Chains that random steps seldom make. */
const CHAINS = [
  "copy 0 2, move 0 4, read 1 0",
  "copy 0 2, copy 0 4, read 1 0",
  "read 0 0, move 0 2, write 0 0, read 1 0",
  "write 0 4, copy 0 2, read 2 0, delete 2 0, move 1 2",
  "read 0 0, remount 0 0, copy 0 4, unmount 0 0",
  "copy 0 4, remount 0 0, move 0 6, write 0 0, unmount 2 0, read 1 0",
  "follow 0 2, read 0 0, delete 0 0",
  "follow 0 4, read 0 0, unmount 0 0",
  "follow 0 1, move 0 2, read 0 0, read 1 1",
  "follow 0 1, move 1 2, read 1 0",
  "follow 0 1, read 1 0, unfollow 1 0",
  "follow 0 2, read 0 0, copy 1 4",
  "follow 0 2, follow 1 4, read 1 0, unfollow 2 0, write 0 0",
  `copy 0 2, read 1 0${", write 0 2".repeat(12)}`,
].map((chain) => chain.split(", ").map((step) => step.split(" ").map((word, i) => (i > 0 ? Number(word) : word))));

const at = (section: string, name: string): string => name.replace("/", `/${section}/`);
const folderOf = (name: string): string => name.slice(0, name.lastIndexOf("/"));

/** Returns the value of each secret, the values that each person has read, and the people who have read each secret itself. */
async function play(site: Site, steps: readonly Step[]) {
  const mounts = ["secret", "other"];
  const live = new Map<string, string>();
  const people = [];
  await site.write("sys/mounts/other", { type: "kv-v2" });
  await site.policy("staff", { "+/data/*": "read" });
  for (const name of PEOPLE) people.push({ ...(await site.person(name, ["staff"])), knows: new Set() });
  const below = (path: string) => [...live].filter(([name]) => `${name}/`.startsWith(`${path}/`));
  const carry = (from: string, to: string | undefined, keeps = false) => {
    for (const [name, value] of below(from)) {
      if (to !== undefined) live.set(to + name.slice(from.length), value);
      if (!keeps) live.delete(name);
    }
  };
  const transfer = async (kind: string, from: string, destination: string, recursive = false) => {
    if (below(destination).length > 0) return;
    try {
      await site.write(at(kind, from), { destination, recursive });
      carry(from, destination, kind === "copy");
    } catch (error) {
      expect(String(error)).toContain("An engine in the trash follows");
    }
  };
  // A key that follows refuses a write, and a reference refuses a cycle.
  const create = async (name: string, section: string, body: Record<string, unknown>) => {
    if (await works(site.write(at(section, name), body))) live.set(name, "");
  };
  for (const [i, [kind, first, second]] of [["write", 0, 0] as const, ...steps].entries()) {
    const from = [...live.keys()][first % live.size] ?? "";
    const [mount = ""] = from.split("/");
    const to = `${mounts[second >> 2]}/${["a/x", "a/y", "b/x", "b/y"][second % 4]}`;
    const { token = "", knows } = people[second % people.length] ?? {};
    const actions = {
      async read() {
        await site.read(at("data", from), { token });
        knows?.add(live.get(from));
      },
      copy: () => transfer("copy", from, to),
      move: () => transfer("move", from, to),
      "copy folder": () => transfer("copy", folderOf(from), folderOf(to), true),
      "move folder": () => transfer("move", folderOf(from), folderOf(to), true),
      write: () => create(to, "data", { data: { password: `v${i}` } }),
      follow: () => create(to, "references", { keys: { password: `${from}#password` } }),
      unfollow: () => site.data("delete", at("references", from)),
      delete: () => site.data("delete", at("metadata", from)).then(() => carry(from, undefined)),
      async remount() {
        await site.write("sys/remount", { from: mount, to: `kv${i}` });
        mounts[mounts.indexOf(mount)] = `kv${i}`;
        carry(mount, `kv${i}`);
      },
      async unmount() {
        await site.data("delete", `sys/mounts/${mount}`);
        await site.write(`sys/mounts/${mount}`, { type: "kv-v2" });
        carry(mount, undefined);
      },
    };
    await actions[from === "" ? "write" : kind]();
    await site.pass(5);
    for (const name of live.keys())
      live.set(name, (await site.read<{ data: { password: string } }>(at("data", name))).data.password);
  }
  return { live, people };
}

async function followsWell(site: Site, name: string): Promise<boolean> {
  const reference = await site.read<{ keys: { state: string }[] }>(at("references", name)).catch(() => undefined);
  return reference?.keys[0]?.state === "current";
}

async function holdsAlways(law: (site: Site, played: Awaited<ReturnType<typeof play>>) => Promise<void>) {
  const holds = async (steps: readonly Step[]) => {
    const site = await Site.open();
    await law(site, await play(site, steps));
  };
  const examples = CHAINS.map((chain): [Step[]] => [chain as unknown as Step[]]);
  const steps = fc.array<Step>(STEP, { minLength: 4, maxLength: 10 });
  await fc.assert(fc.asyncProperty(steps, holds), { seed: 1, numRuns: 25, examples, endOnFailure: true });
}

describe("after moves, copies and references", { timeout: 60_000 }, () => {
  it("offboard names each secret with a value that was read, and is certain of no other", async () => {
    type Body = { data: { secrets: { name: string; certain: boolean }[] } };
    await holdsAlways(async (site, { live, people }) => {
      for (const { id, knows } of people) {
        const { secrets } = (await site.json<Body>(`offboard -plan -format=json ${id}`)).data;
        for (const [name, value] of live) {
          const listed = secrets.find((each) => each.name === name);
          if (!knows.has(value)) expect(listed?.certain, name).not.toBe(true);
          // A follower gets a new value with its source.
          else if (!(await followsWell(site, name))) expect(listed, name).toBeDefined();
        }
      }
    });
  });

  it("kv unshare names the secrets of its folder that offboard names", async () => {
    type Body = { data: { read: string[]; replace: { name: string; path: string }[] } };
    await holdsAlways(async (site, { people }) => {
      for (const { id } of people) {
        for (const { name, path } of (await site.json<Body>(`offboard -plan -format=json ${id}`)).data.replace) {
          const line = `kv unshare -plan -format=json ${folderOf(name)} ${id}`;
          expect((await site.json<Body>(line)).data.read).toContain(path);
        }
      }
    });
  });
});
