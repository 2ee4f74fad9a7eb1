import { describe, expect, it } from "vitest";
import { withVersion } from "./version.ts";

const CHANGE = { from: "1.9.0", to: "1.10.0", day: "2030-01-31" };
const CHANGELOG = "| [unreleased](#unreleased) | | 3 |\n\n## Unreleased\n\nstrongroom-1.9.0.tgz was wrong.\n";

const rewritten = (path: string, text: string) => withVersion(new Map([[path, text]]), CHANGE).get(path);

describe("a new version", () => {
  it.each([
    '  "version": "#",',
    '    "@strongroom/x509": "#"',
    'version = "#"',
    "version: #\nappVersion: #",
    'export const VERSION: string = "#";',
    "strongroom-#-linux-x64.tar.gz strongroom_#_amd64.deb strongroom-python-#.tar.gz",
    "image: strongroom:#, --set server.image.tag=#",
    "It upgrades directly to #.",
  ])("replaces the current one in %j", (text) => {
    expect(rewritten("file", text.replaceAll("#", "1.9.0"))).toBe(text.replaceAll("#", "1.10.0"));
  });

  it("is the supported one, and has its day", () => {
    expect(rewritten("file", "**Status: 1.9, early.** The current release is 1.9.")).toBe(
      "**Status: 1.10, early.** The current release is 1.10.",
    );
    expect(rewritten("file", 'BUILD_DATE: string = "2029-12-01T00:00:00Z"')).toContain('"2030-01-31T00:00:00Z"');
  });

  it("leaves alone earlier releases, dependencies and tests", () => {
    expect(rewritten("file", 'A server of 1.9.0 sends none. strongroom-1.8.0.tgz "ws": "1.9.0"')).toBeUndefined();
    expect(rewritten("image.test.ts", "strongroom:1.9.0")).toBeUndefined();
    expect(rewritten("test/releases/1.9.0-1234abcd/release.json", '{\n  "version": "1.9.0"')).toBeUndefined();
  });

  it("changes only the workspaces in the lock file", () => {
    const lock = (version: string) => ({
      version,
      packages: {
        "": { version },
        "apps/cli": { version, dependencies: { "@strongroom/audit": version, ws: "1.9.0" } },
        "apps/cli/node_modules/ws": { version: "1.9.0" },
        "node_modules/@strongroom/audit": { link: true },
      },
    });
    expect(JSON.parse(rewritten("package-lock.json", JSON.stringify(lock("1.9.0"))) ?? "")).toEqual(lock("1.10.0"));
  });

  it("names the unreleased changes, and needs some", () => {
    const changelog = rewritten("CHANGELOG.md", CHANGELOG) ?? "";
    expect(changelog).toBe("| [1.10.0](#1100) | | 3 |\n\n## 1.10.0\n\nstrongroom-1.9.0.tgz was wrong.\n");
    expect(() => rewritten("CHANGELOG.md", changelog)).toThrow('needs the section "Unreleased"');
  });

  it.each([
    ["1.9.0", "not higher"],
    ["1.8.12", "not higher"],
    ["v2.0.0", "not a version"],
    ["2.0", "not a version"],
    ["2.00.0", "not a version"],
  ])("cannot be %s", (to, reason) => {
    expect(() => withVersion(new Map(), { ...CHANGE, to })).toThrow(reason);
  });
});
