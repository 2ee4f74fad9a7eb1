/** Every metric is defined in the `*-metrics.ts` of its owner, and the alerts and the dashboard name only those. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { definedConditions } from "../../../packaging/reference/conditions.ts";
import { definedMetrics } from "../../../packaging/reference/metrics.ts";
import { ROOT, read, sourceFiles } from "../../../packaging/reference/sources.ts";

const defined = definedMetrics();

describe("metrics", () => {
  it("are defined in files that end in -metrics.ts", () => {
    expect(defined.filter(({ file }) => !file.endsWith("-metrics.ts"))).toEqual([]);
  });

  it.each(["alerts.yaml", "grafana-dashboard.json"])("that %s names exist", (file) => {
    const text = read(`packaging/monitoring/${file}`);
    const exported = defined.flatMap(({ name, kind }) =>
      kind === "histogram" ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
    );
    const named = new Set(text.match(/\b(?:strongroom|vault|process)_\w+/g));
    expect(named.size).toBeGreaterThan(10);
    expect([...named].filter((name) => !exported.includes(name))).toEqual([]);
  });

  it("give Prometheus valid alert rules, which fire for conditions and for silence", () => {
    const promtool = execFileSync(join(ROOT, "test/programs/promtool.sh"), { encoding: "utf8" }).trim();
    const rules = join(ROOT, "packaging/monitoring/alerts.yaml");
    expect(execFileSync(promtool, ["check", "rules", rules], { encoding: "utf8" })).toMatch(/SUCCESS: \d+ rules found/);
    const cases = join(ROOT, "test/services/monitoring/alert-cases.yaml");
    expect(execFileSync(promtool, ["test", "rules", cases], { encoding: "utf8" })).toContain("SUCCESS");
  }, 300_000);
});

describe("the kinds of condition", () => {
  it("are defined in files that end in -conditions.ts, each with a name of its own", async () => {
    const calls = sourceFiles("{packages,apps}/*/src/**/*.ts").flatMap(
      (file) => read(file).match(/defineCondition\(\{/g) ?? [],
    );
    expect(new Set((await definedConditions()).map(({ name }) => name)).size).toBe(calls.length);
  }, 60_000);
});
