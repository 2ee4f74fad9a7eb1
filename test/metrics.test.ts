/** Every metric is defined in the `*-metrics.ts` of its owner and described in docs/reference/operations.md, and no other is. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const root = resolve(fileURLToPath(import.meta.url), "../..");
const SOURCES = ["packages/*/src/**/*.ts", "apps/*/src/**/*.ts"];
const DEFINITION = /\.(counter|gauge|histogram)\(\s*"(\w+)"/g;

const defined = globSync(SOURCES, { cwd: root })
  .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
  .flatMap((file) =>
    [...readFileSync(join(root, file), "utf8").matchAll(DEFINITION)].map(([, kind, name = ""]) => ({
      file,
      kind,
      name,
    })),
  );

/** The names in the first column of the page's table. */
function described(): string[] {
  const page = readFileSync(join(root, "docs/reference/operations.md"), "utf8");
  const [, section = ""] = page.split("\n## Metrics\n");
  const rows = section.split("\n## ")[0]?.matchAll(/^\| (`.*?) \|/gm) ?? [];
  return [...rows].flatMap(([, cell = ""]) => [...cell.matchAll(/`(\w+)/g)].map(([, name = ""]) => name));
}

describe("metrics", () => {
  it("are defined in files that end in -metrics.ts", () => {
    expect(defined.filter(({ file }) => !file.endsWith("-metrics.ts"))).toEqual([]);
  });

  it("are those that docs/reference/operations.md describes", () => {
    expect(described().sort()).toEqual([...new Set(defined.map(({ name }) => name))].sort());
  });

  it.each(["alerts.yaml", "grafana-dashboard.json"])("that %s names exist", (file) => {
    const text = readFileSync(join(root, "packaging/monitoring", file), "utf8");
    const exported = defined.flatMap(({ name, kind }) =>
      kind === "histogram" ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
    );
    const named = new Set(text.match(/\b(?:strongroom|vault|process)_\w+/g));
    expect(named.size).toBeGreaterThan(10);
    expect([...named].filter((name) => !exported.includes(name))).toEqual([]);
  });

  it("give Prometheus valid alert rules", () => {
    const promtool = execFileSync(join(root, "test/services/promtool.sh"), { encoding: "utf8" }).trim();
    const rules = join(root, "packaging/monitoring/alerts.yaml");
    expect(execFileSync(promtool, ["check", "rules", rules], { encoding: "utf8" })).toMatch(/SUCCESS: \d+ rules found/);
  }, 300_000);
});
