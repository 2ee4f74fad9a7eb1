/** Compares the facts that the manual repeats with the code that has them. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { VERSION } from "@strongroom/runtime";
import { DRIVERS } from "@strongroom/secrets/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { describe, expect, it } from "vitest";

const root = resolve(import.meta.dirname, "../../..");
const text = (path: string): string => readFileSync(resolve(root, path), "utf8");
const files = (...patterns: string[]): string[] =>
  execFileSync("git", ["ls-files", ...patterns.map((pattern) => `:(glob)${pattern}`)], { cwd: root, encoding: "utf8" })
    .trim()
    .split("\n");
const quoted = (cell = ""): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name);

/** Returns the cells of the first table after a heading, without its head. */
function tableAfter(path: string, heading: string): string[][] {
  const [, section = ""] = text(path).split(`${heading}\n`);
  const [table = ""] = section.slice(section.indexOf("\n|") + 1).split("\n\n");
  const rows = table.trim().split("\n").slice(2);
  expect(rows.length, `${path} has a table under ${heading}`).toBeGreaterThan(0);
  return rows.map((row) =>
    row
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

describe("versions", () => {
  const releases = tableAfter("CHANGELOG.md", "# Changelog");

  it("are this release's in the README, the changelog, the security policy and the upgrade page", () => {
    const minor = VERSION.replace(/\.\d+$/, "");
    expect(text("README.md")).toContain(`**Status: ${minor},`);
    expect(text("SECURITY.md")).toContain(`The current release is ${minor}.`);
    expect(releases.find(([name]) => !name?.startsWith("[unreleased]"))?.[0]).toContain(`[${VERSION}]`);
    expect(releases[0]?.[2]).toBe(String(SUPPORTED_VERSION));
    const page = text("docs/guides/operate/upgrade.md");
    expect(page).toContain(`| ${PREVIOUS_RELEASE.name}, the previous one |`);
    expect(page).toContain(`This release has version ${SUPPORTED_VERSION}`);
    expect(page).toContain(
      `The cluster's version is ${SUPPORTED_VERSION}; this server supports ${SUPPORTED_VERSION - 1} `,
    );
  });

  it("of the previous release are the changelog's", () => {
    const row = releases.find(([name]) => name?.startsWith(`[${PREVIOUS_RELEASE.name}]`));
    expect(row?.[2]).toBe(String(PREVIOUS_RELEASE.clusterVersion));
  });

  it("of the cluster are all described with the format", () => {
    const versions = tableAfter("docs/formats/old-formats.md", "## Cluster versions").map(([version]) =>
      Number(version),
    );
    expect(versions).toEqual(Array.from({ length: SUPPORTED_VERSION }, (_, i) => i + 1));
  });

  it("are mapped to commits by the changelog alone", () => {
    const commits = releases.slice(1).map(([, commit = ""]) => commit);
    const pages = files("**/*.md").filter((page) => page !== "CHANGELOG.md");
    expect(pages.filter((page) => commits.some((commit) => text(page).includes(commit)))).toEqual([]);
  });
});

describe("the workspaces", () => {
  const folders = files("packages/*/package.json", "apps/*/package.json").map((path) =>
    path.replace("/package.json", ""),
  );

  it("are listed in the architecture, each after those that it depends on", () => {
    const layers = tableAfter("docs/internals/architecture.md", "## Layers").flatMap(([name]) => quoted(name));
    const listed = layers.map((name) => (name.includes("/") ? name : `packages/${name}`));
    expect(listed.toSorted()).toEqual(folders.toSorted());
    const upward = listed.flatMap((folder, i) => {
      const { dependencies = {} } = JSON.parse(text(`${folder}/package.json`)) as { dependencies?: object };
      const above = listed.slice(i).map((each) => each.replace(/^\w+/, "@strongroom"));
      return above.filter((name) => name in dependencies).map((name) => `${folder} -> ${name}`);
    });
    expect(upward).toEqual([]);
  });

  it("each have a README", () => {
    expect(folders.filter((folder) => !existsSync(resolve(root, folder, "README.md")))).toEqual([]);
  });
});

describe("the table of types", () => {
  const typesOf = (category: string) => BACKENDS.filter((each) => each.category === category).map(({ type }) => type);
  const plugins = DRIVERS.flatMap(({ plugins }) => plugins).map((name) => name.replace(/-database-plugin$/, ""));

  it.each([
    ["secrets engines", typesOf("secret")],
    ["auth methods", typesOf("auth")],
    ["databases", plugins],
  ])("has the %s that exist, and calls none of them missing", (kind, types) => {
    const rows = tableAfter("docs/reference/compatibility.md", "## Engines, logins and databases");
    const [, built] = rows.find(([name]) => name?.startsWith(kind)) ?? [];
    const sources = tableAfter("docs/reference/compatibility.md", "plugins on the same SDKs.");
    const column = ["secrets engines", "auth methods", "databases"].indexOf(kind) + 1;
    const missing = sources.map((row) => row[column]).join();
    expect(quoted(missing)).not.toEqual([]);
    expect(quoted(built).toSorted()).toEqual(types.toSorted());
    expect(quoted(missing).filter((name) => types.includes(name))).toEqual([]);
  });
});
