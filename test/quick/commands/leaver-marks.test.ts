/** Random references between keys, before and after an offboarding. Each secret whose text has a known value must be due. */
import type { Verdict } from "@strongroom/runtime";
import fc from "fast-check";
import { expect, it } from "vitest";
import { Site } from "./site.ts";

const NAMES = ["x", "y", "z"];
const PLACE = fc.record({ name: fc.constantFrom(...NAMES), key: fc.constantFrom("a", "b") });
const stepsOf = (...kinds: string[]) =>
  fc.array(fc.tuple(fc.constantFrom("follow", "compose", "write", "end", ...kinds), PLACE, PLACE), { minLength: 5 });

it("a known value is due wherever references have put it, unless the offboarding was in doubt", async () => {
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
    const read = new Set<string>();
    for (const step of before) {
      const [kind, { name }, from] = step;
      if (kind === "read") read.add(name);
      // The guide excludes a value that a follower has put into another text since it was read.
      const takesAnew = (kind === "follow" || kind === "compose") && read.has(name) && !read.has(from.name);
      if (!takesAnew) await take(step);
    }
    const { verdict } = await site.write<{ verdict: Verdict }>("sys/offboard/lea");
    for (const step of verdict.answer === "yes" ? after : []) {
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
