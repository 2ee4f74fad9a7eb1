/** Random references between keys, before and after an offboarding. Each secret whose text has a known value must be due. */
import fc from "fast-check";
import { expect, it } from "vitest";
import { Site } from "./site.ts";

const NAMES = ["x", "y", "z"];
const PLACE = fc.record({ name: fc.constantFrom(...NAMES), key: fc.constantFrom("a", "b") });
const stepsOf = (...kinds: string[]) =>
  fc.array(fc.tuple(fc.constantFrom("follow", "compose", "write", "end", ...kinds), PLACE, PLACE), { minLength: 5 });

it("a known value is due wherever references have put it", async () => {
  let checked = 0;
  const steps = fc.tuple(stepsOf("read", "read", "follow", "compose"), stepsOf("write", "end"));
  const property = fc.asyncProperty(steps, async ([before, after]) => {
    const site = await Site.open();
    await site.policy("staff", { "secret/*": "read" });
    const { token } = await site.person("lea", ["staff"]);
    for (const name of NAMES) await site.put(name, { a: `<${name}a>`, b: `<${name}b>` });
    const known = new Set<string>();
    const valuesAt = async (name: string, options = {}) =>
      JSON.stringify(await site.read(`secret/data/${name}`, options)).match(/<\w+>/g) ?? [];
    let written = 0;
    const take = async ([kind, { name, key }, from]: (typeof before)[number]) => {
      const source = `secret/${from.name}#${from.key}`;
      if (kind === "read") for (const value of await valuesAt(name, { token })) known.add(value);
      else if (kind === "write") await site.run(`kv patch secret/${name} ${key}=<${written++}>`);
      else if (kind === "end") await site.run(`kv reference delete secret/${name} ${key}`);
      else await site.run(`kv reference set secret/${name} ${key}=${kind === "follow" ? source : `{{${source}}}!`}`);
      await site.pass(5);
    };
    for (const step of before) await take(step);
    await site.write("sys/offboard/lea");
    for (const step of after) {
      await take(step);
      const due = JSON.stringify(await site.read("sys/expiring"));
      for (const name of NAMES) {
        if (!(await valuesAt(name)).some((value) => known.has(value))) continue;
        expect(due).toContain(`secret/data/${name}`);
        checked++;
      }
    }
  });
  await fc.assert(property, { numRuns: 12 });
  expect(checked).toBeGreaterThan(0);
});

const FOLLOW = "kv reference set secret/app a=secret/db#a";
const COMPOSE = "kv reference set secret/app a={{secret/db#a}}!";
const END = "kv reference delete secret/app a";
const CHAIN = "kv reference set secret/web a=secret/app#a";
it.each([
  [[FOLLOW, "app", COMPOSE, END], true],
  [[COMPOSE, "app", FOLLOW, END], true],
  [[FOLLOW, CHAIN, "web", "kv reference delete secret/web a", COMPOSE, END], true],
  [[FOLLOW, "kv reference set secret/app b={{secret/db#a}}!", CHAIN, "web", "kv reference delete secret/app b"], true],
  [[FOLLOW, "app", COMPOSE, END, "app"], true],
  [[FOLLOW, "app", COMPOSE], false],
  [[FOLLOW, "app", COMPOSE, END, "kv put secret/db a=second"], true],
  [[FOLLOW, "app", END, "kv put secret/app a=other"], false],
])("lists a former follower while it has a value that was read, in %j", async (steps, isListed) => {
  const site = await Site.open();
  await site.policy("staff", { "secret/*": "read" });
  const { token } = await site.person("lea", ["staff"]);
  await site.put("db", { a: "first" });
  for (const step of steps) {
    await (step.startsWith("kv ") ? site.session(step) : site.read(`secret/data/${step}`, { token }));
    await site.pass(5);
  }
  const { replace } = await site.write<{ replace: { name: string }[] }>("sys/offboard/lea");
  expect(replace.some(({ name }) => name === "secret/app")).toBe(isListed);
});

const URL = "postgres://app:p%40ss@db1";
const MOVES = [
  ["p@ss", { a: "second", old: "p@ss" }, ["old"]],
  ["p@ss", { a: "second", url: URL }, ["url"]],
  [URL, { a: URL.replace("db1", "db2") }, ["a"]],
  ["A_PASSWORD=one\nB_PASSWORD=two", { a: "A_PASSWORD=new\nB_PASSWORD=two" }, ["a"]],
  [{ pin: 'p"ss' }, { a: "second", old: 'p"ss' }, ["old"]],
  ["p@ss", { a: "second", other: "unread" }, []],
] as const;
it.each(MOVES.flatMap((move) => [[], ["db"], ["db", "app"]].map((destroyed) => [...move, destroyed] as const)))(
  "finds the value %j of a follower's text in its source, which has become %j with %j, without version 1 of %j",
  async (first, later, keys, destroyed) => {
    for (const text of ["secret/db#a", "<{{secret/db#a}}>", "<{{secret/db#a|url}}>"]) {
      const site = await Site.open();
      await site.policy("staff", { "secret/data/app": "read" });
      const { token } = await site.person("lea", ["staff"]);
      await site.put("db", { a: first });
      await site.session(`kv reference set secret/app a=${text}`);
      await site.read("secret/data/app", { token });
      await site.pass(5);
      await site.put("db", later);
      await site.pass(5);
      for (const name of destroyed) await site.session(`kv destroy -versions=1 secret/${name}`);
      const { secrets } = await site.write<{ secrets: { path: string; keys: string[] }[] }>("sys/offboard/lea");
      // With both versions gone, nothing can be compared.
      const expected = destroyed.length === 2 ? Object.keys(later) : keys;
      expect(secrets.find(({ path }) => path === "secret/data/db")?.keys ?? []).toEqual(expected);
    }
  },
);
