/**
 * Checks style and structure: the imports between packages against their layers, every package.json, skipped tests,
 * dead links, and production imports of the test worlds.
 */

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { VERSION } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { FOLDERS, MAY_IMPORT } from "./layers.ts";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "../../..");

/** A longer file probably has more than one job. */
const LINES_MAX = 500;

/** The only tests that do not always run. */
const CONDITIONAL_TESTS = [
  // Only Linux has a filter for core dumps.
  "apps/server/src/run-server.test.ts: it.runIf(IS_LINUX)",
  // Each of these steps belongs to one of the two lives, and both lives run.
  "test/long/pods/life.test.ts: it.runIf(isSynced)",
  "test/long/pods/life.test.ts: it.skipIf(isSynced)",
  // Not every database of the contract has TLS.
  "packages/secrets/src/database/testing/driver-contract.ts: it.runIf(suite.tls !== undefined)",
  // MariaDB has no second password.
  'packages/secrets/src/database/drivers/mysql/driver.test.ts: it.runIf(service === "mysql")',
  // Only root can configure PAM.
  "test/services/engines/ssh.test.ts: it.runIf(isRoot)",
  // A shallow clone lacks the previous release.
  "test/services/clients/libraries/scenarios.test.ts: ({ skip }) =>",
  // It builds the whole project, so only npm run long -- libraries has it.
  "test/services/clients/libraries/scenarios.test.ts: it.runIf(IS_FULL)",
];

const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard"], {
  cwd: root,
  encoding: "utf8",
})
  .split("\n")
  .filter((path) => path !== "" && existsSync(join(root, path)));
const sources = files.filter((path) => /^(packages|apps)\/[^/]+\/src\/.*\.tsx?$/.test(path) && !path.includes("/gen/"));
const text = (path: string): string => readFileSync(join(root, path), "utf8");
const isTest = (path: string): boolean => path.endsWith(".test.ts") || path.includes("/testing/");

interface Import {
  readonly file: string;
  readonly owner: string;
  readonly specifier: string;
  readonly typeOnly: boolean;
}

function importsOf(file: string): Import[] {
  const owner = file.split("/")[1] ?? "";
  const found: Import[] = [];
  for (const match of text(file).matchAll(/^(?:import|export)\s+(type\s+)?(?:[^"';]*?\sfrom\s+)?"([^"]+)";/gm)) {
    found.push({ file, owner, specifier: match[2] ?? "", typeOnly: match[1] !== undefined });
  }
  for (const match of text(file).matchAll(/\bimport\("([^"]+)"\)/g)) {
    found.push({ file, owner, specifier: match[1] ?? "", typeOnly: false });
  }
  return found;
}

function packageJson(path: string): {
  version?: string;
  dependencies?: Record<string, string>;
  devDependencies?: Record<string, string>;
} {
  return JSON.parse(text(path)) as { dependencies?: Record<string, string>; devDependencies?: Record<string, string> };
}

describe("the layers", () => {
  const all = sources.flatMap(importsOf);

  it("no package imports anything that the table does not permit", () => {
    const broken = all
      .filter(({ file, specifier }) => specifier.startsWith("@strongroom/") && !isTest(file))
      .filter(({ owner, specifier }) => {
        const target = specifier.split("/")[1] ?? "";
        return target !== owner && !(MAY_IMPORT[owner] ?? []).includes(target);
      });
    expect(broken.map(({ file, specifier }) => `${file} -> ${specifier}`)).toEqual([]);
  });

  it("the console has no circle of imports, not even through a page that it loads later", () => {
    const own = all.filter(({ file, specifier }) => file.startsWith("apps/console/") && specifier.startsWith("."));
    const byFile = Map.groupBy(own, ({ file }) => file);
    const done = new Set<string>();
    const visit = (file: string, way: readonly string[]): void => {
      expect(way).not.toContain(file);
      if (done.has(file)) return;
      for (const { specifier } of byFile.get(file) ?? []) visit(join(dirname(file), specifier), [...way, file]);
      done.add(file);
    };
    visit("apps/console/src/main.tsx", []);
    expect(done).toContain("apps/console/src/pages/approvals/ask.tsx");
  });

  it("folders import only the folders below them", () => {
    const broken = all
      .filter(({ file, specifier }) => specifier.startsWith(".") && !isTest(file))
      .filter(({ file, specifier }) => {
        const [group, owner, , folder = ""] = file.split("/");
        const order = FOLDERS[`${group}/${owner}`];
        const target = join(dirname(file), specifier).split("/");
        if (order === undefined || file.split("/").length < 5 || target[3] === folder) return false;
        const at = order.indexOf(target[3] ?? "");
        return at < 0 || at >= order.indexOf(folder);
      });
    expect(broken.map(({ file, specifier }) => `${file} -> ${specifier}`)).toEqual([]);
    for (const [owner, order] of Object.entries(FOLDERS)) {
      const present = new Set(
        sources.filter((file) => file.startsWith(`${owner}/src/`)).map((file) => file.split("/")),
      );
      const folders = [...present]
        .filter((parts) => parts.length > 4 && parts[3] !== "testing")
        .map(([, , , name]) => name);
      const written = order.filter((name) => !name.endsWith(".ts") && name !== "gen");
      expect(new Set(folders), owner).toEqual(new Set(written));
    }
  });

  it("only the commands of the cli that run a server, prepare its start or open its state import it", () => {
    const broken = all.filter(
      ({ owner, file, specifier }) =>
        owner === "cli" &&
        specifier.startsWith("@strongroom/server") &&
        !(specifier === "@strongroom/server/configured-node" && file.includes("/setup/")) &&
        !file.endsWith("/setup/archive-copy.ts") &&
        !/commands\/(server|common\/setup-backup|operator\/(diagnose|raft\/(recover|restore-source|snapshot-(drill|list|restore|source))|validate-config))\.ts$/.test(
          file,
        ),
    );
    expect(broken.map(({ file }) => file)).toEqual([]);
  });

  it("in cloud, only the folder for engines imports logical", () => {
    const broken = all.filter(
      ({ owner, file, specifier }) =>
        owner === "cloud" &&
        specifier.startsWith("@strongroom/logical") &&
        !file.includes("/engines/") &&
        !isTest(file),
    );
    expect(broken.map(({ file }) => file)).toEqual([]);
  });

  it("an endpoint names the services that it uses", () => {
    const endpoints = sources.filter((file) => file.startsWith("packages/system/") && !isTest(file));
    const takingAll = endpoints.filter((file) => /: CoreServices(?!\[)/.test(text(file)));
    expect(takingAll).toEqual(["packages/system/src/system-backend.ts"]);
  });

  it("every import is declared in the package's own package.json", () => {
    const broken = all
      .filter(({ file, specifier }) => !specifier.startsWith(".") && !specifier.startsWith("node:") && !isTest(file))
      .filter(({ file, owner, specifier }) => {
        const name = specifier
          .split("/")
          .slice(0, specifier.startsWith("@") ? 2 : 1)
          .join("/");
        if (name === `@strongroom/${owner}` || builtinModules.includes(name)) return false;
        const { dependencies, devDependencies } = packageJson(`${file.split("/").slice(0, 2).join("/")}/package.json`);
        // No package contains the manual's generator.
        const isTool = owner === "manual" && !file.includes("/browser/");
        return (isTool ? devDependencies : dependencies)?.[name] === undefined;
      });
    expect(broken.map(({ file, specifier }) => `${file} -> ${specifier}`)).toEqual([]);
  });

  it("every declared workspace dependency is permitted by the table", () => {
    const broken: string[] = [];
    for (const [name, granted] of Object.entries(MAY_IMPORT)) {
      const path = [`packages/${name}/package.json`, `apps/${name}/package.json`].find((candidate) =>
        files.includes(candidate),
      );
      if (path === undefined) continue;
      for (const dependency of Object.keys(packageJson(path).dependencies ?? {})) {
        const target = dependency.startsWith("@strongroom/") ? dependency.slice("@strongroom/".length) : undefined;
        if (target !== undefined && !granted.includes(target)) broken.push(`${path}: ${dependency}`);
      }
    }
    expect(broken).toEqual([]);
  });

  it("seeded randomness and virtual time stay out of production code", () => {
    const broken = all.filter(({ file, specifier }) => specifier === "@strongroom/runtime/testing" && !isTest(file));
    expect(broken.map(({ file }) => file)).toEqual([]);
  });

  it("files under test/ import packages and apps by name, and no benchmark", () => {
    const broken = files
      .filter((file) => file.startsWith("test/") && file.endsWith(".ts"))
      .flatMap(importsOf)
      .filter(({ file, specifier }) =>
        /^(packages|apps|bench)\/|@strongroom\/bench/.test(join(dirname(file), specifier)),
      );
    expect(broken.map(({ file, specifier }) => `${file} -> ${specifier}`)).toEqual([]);
  });

  it("no index re-exports by star", () => {
    expect(sources.filter((file) => /^export \*/m.test(text(file)))).toEqual([]);
  });
});

describe("the files", () => {
  it("packages, chart and image have the version that the programs print", () => {
    const manifests = files.filter((file) => file.endsWith("package.json"));
    expect(manifests.filter((file) => packageJson(file).version !== VERSION)).toEqual([]);
    expect(text("packaging/helm/strongroom/Chart.yaml")).toContain(`\nappVersion: ${VERSION}\n`);
    expect(text("packages/client-python/pyproject.toml")).toContain(`\nversion = "${VERSION}"\n`);
    expect(text("docker-compose.yml")).toContain(`image: strongroom:${VERSION}\n`);
  });

  it.each([
    "packaging/debian/strongroom.hcl",
    "packaging/compose/node-0.json",
    "packaging/helm/strongroom/values.yaml",
    "docs/guides/operate/production.md",
  ])("the configuration in %s serves the console and the manual", (file) => {
    expect(text(file)).toMatch(/^ *"?ui"? *[:=] true/m);
  });

  it("none is longer than the limit", () => {
    const written = files.filter((file) => /\.tsx?$/.test(file) && !file.includes("/gen/"));
    const long = written.filter((file) => text(file).split("\n").length > LINES_MAX + 1);
    expect(long).toEqual([]);
  });

  it("no test is skipped, focused or unfinished", () => {
    const forms = [
      /\b(?:it|test|describe|suite)(?:\.\w+)*\.(?:skip|only|todo|fails|runIf|skipIf)\b(?:\([^()]*\))?/g,
      /\b(?:it|test|describe)\("[^"]*", \{[^{}]*\b(?:skip|only|todo|fails):/g,
      /\b(?:context|ctx)\.skip\(|\(\{[\w, ]*\bskip\b[\w, ]*\}\) =>/g,
    ];
    const found = files
      .filter(
        (file) =>
          file.endsWith(".ts") && file !== "test/quick/repository/tidy.test.ts" && /from "vitest"/.test(text(file)),
      )
      .filter((file) => file !== "test/tools/vitest/closing-line-reporter.test.ts")
      .flatMap((file) => forms.flatMap((form) => text(file).match(form) ?? []).map((form) => `${file}: ${form}`));
    expect(new Set(found)).toEqual(new Set(CONDITIONAL_TESTS));
  });

  it("each end-to-end test lies in the folder of an area", () => {
    const loose = files.filter((file) => /^test\/services\/[^/]+\.test\.ts$/.test(file));
    expect(loose.filter((file) => !files.includes(file.replace(".test.ts", ".ts")))).toEqual([]);
  });

  it("bytes are copied by copyBytes: the slice of a Buffer is a view", () => {
    const production = sources.filter((file) => !isTest(file) && !file.startsWith("packages/raft/"));
    const copying = production.filter((file) => /^(?!\s*(?:\*|\/)).*\.slice\(\)/m.test(text(file)));
    expect(copying).toEqual([]);
  });

  it("names are in kebab case", () => {
    const named = sources.filter(
      (file) => !/^[a-z0-9]+(-[a-z0-9]+)*(\.test|\.d)?\.tsx?$/.test(file.split("/").at(-1) ?? ""),
    );
    expect(named).toEqual([]);
  });
});

describe("the docs", () => {
  const pages = files.filter((file) => file.endsWith(".md"));

  it("have no dead link to a file of the project", () => {
    const dead: string[] = [];
    for (const page of pages) {
      for (const match of text(page).matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g)) {
        const target = match[1] ?? "";
        if (/^[a-z]+:/.test(target)) continue;
        const path = relative(root, resolve(root, dirname(page), target));
        if (!existsSync(join(root, path))) dead.push(`${page}: ${target}`);
      }
    }
    expect(dead).toEqual([]);
  });

  it("list each decision, format and page of guarantees in its index", () => {
    const linked = (index: string): readonly string[] =>
      [...text(index).matchAll(/\]\(([^)#\s]+)/g)].map(([, target = ""]) => join(dirname(index), target));
    const indexes = ["docs/adr/README.md", "docs/formats/README.md", "docs/guarantees.md"];
    const listed = new Set([...indexes, ...indexes.flatMap(linked)]);
    expect(pages.filter((page) => /^docs\/(adr|formats|guarantees)\//.test(page) && !listed.has(page))).toEqual([]);
  });

  it("have no dead link to a heading", () => {
    const dead: string[] = [];
    for (const page of pages) {
      for (const [, target = "", anchor = ""] of text(page).matchAll(/\]\(([^)#\s:]*)#([^)]*)\)/g)) {
        const path = target === "" ? page : relative(root, resolve(root, dirname(page), target));
        if (!headings(path).includes(anchor)) dead.push(`${page}: ${target}#${anchor}`);
      }
    }
    expect(dead).toEqual([]);
  });
});

/** The anchors that GitHub makes of a page's headings. */
function headings(page: string): string[] {
  return [...text(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-"),
  );
}
