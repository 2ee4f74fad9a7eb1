/** Keeps code for the programs before the previous release out of the sources (ADR 127). */
import { PREVIOUS_RELEASE, SUPPORTED_VERSION, VERSION_OF } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { allFiles, isProduct, textOf } from "../../tools/repository.ts";

/** The files that store, raise, report or pass on the cluster version. None of them decides on a feature by it. */
const MECHANISM = [
  "apps/server/src/seal/node-seal-gate.ts",
  "packages/cluster/src/duties/version-keeper.ts",
  "packages/cluster/src/membership/join-service.ts",
  "packages/cluster/src/offline/restore.ts",
  "packages/cluster/src/port/cluster-status.ts",
  "packages/cluster/src/port/version-floor.ts",
  "packages/cluster/src/replica/control.ts",
  "packages/cluster/src/replica/replica-metrics.ts",
  "packages/cluster/src/state/cluster-version.ts",
  "packages/cluster/src/state/state-machine.ts",
  "packages/cluster/src/transport/older-members.ts",
  "packages/core/src/pipeline/resolve.ts",
  "packages/core/src/pipeline/stored-object.ts",
  "packages/logical/src/dispatch.ts",
  "packages/logical/src/field.ts",
  "packages/logical/src/request.ts",
  "packages/storage/src/cluster-version-row.ts",
  "packages/system/src/migrations/migration.ts",
  "packages/system/src/migrations/migrations.ts",
  "packages/system/src/migrations/runner.ts",
  "packages/system/src/migrations/steps.ts",
];

/** Only these sources may name an old release. The reader of an old row names its format instead. */
const MIGRATIONS = "packages/system/src/migrations/";

const FILES = allFiles();
const PRODUCT = FILES.filter(isProduct);
const OTHER_SOURCES = FILES.filter(
  (file) =>
    /^(packages\/client-(go|python)\/.*\.(go|py)|proto\/.*\.proto|packaging\/helm\/.*\/templates\/.*)$/.test(file) &&
    !/_test\.go$|\/tests\//.test(file),
);

/** The lines of code that use the cluster version, unless they name an entry of `VERSION_OF`. */
function unnamedUses(source: string): string[] {
  return source
    .replaceAll(/^(?:import|export) (?:type )?\{[^}]*\} from /gm, "")
    .split("\n")
    .filter((line) => /clusterVersion|CLUSTER_VERSION|cluster_version/i.test(line))
    .filter((line) => !/^\s*(?:\/\/|\/?\*)|\bVERSION_OF\./.test(line));
}

/** The lines that name one of `releases`, with or without its last number. */
function oldMentions(source: string, releases: readonly string[]): string[] {
  const isOld = ([, full, short]: RegExpExecArray): boolean => releases.includes(full ?? `${short}.0`);
  const mention = /(?<![\w.])(\d+\.\d+\.\d+)(?!\.?\d)|\breleases? (\d+\.\d+)(?!\.?\d)/gi;
  return source.split("\n").filter((line) => line.matchAll(mention).some(isOld));
}

/** The releases that the changelog's table lists below the previous one. */
function oldReleases(): string[] {
  const names = [...textOf("CHANGELOG.md").matchAll(/^\| \[(\d+\.\d+\.\d+)/gm)].map(([, name = ""]) => name);
  return names.slice(names.indexOf(PREVIOUS_RELEASE.name) + 1);
}

const placed = (file: string, lines: readonly string[]): string[] => lines.map((line) => `${file}: ${line.trim()}`);

describe("a check of the cluster version", () => {
  it("is for a version that this release adds", () => {
    const isAdded = (version: number) => version > PREVIOUS_RELEASE.clusterVersion && version <= SUPPORTED_VERSION;
    expect(Object.entries<number>(VERSION_OF).filter(([, version]) => !isAdded(version))).toEqual([]);
  });

  it("names an entry of VERSION_OF", () => {
    const features = PRODUCT.filter((file) => !MECHANISM.includes(file));
    expect(features.flatMap((file) => placed(file, unnamedUses(textOf(file))))).toEqual([]);
    expect(MECHANISM.filter((file) => unnamedUses(textOf(file)).length === 0)).toEqual([]);
  });

  it("is found with a number, with a constant of its own, and in a declaration", () => {
    const checks = ["if (clusterVersionOf(tx) < 9) return;", "hasClusterVersion(context, OWN);", "clusterVersion: 12,"];
    const others = ["import {", "  clusterVersionOf,", '} from "x";', "clusterVersionOf(tx) < VERSION_OF.next"];
    expect(unnamedUses([...others, ...checks].join("\n"))).toEqual(checks);
  });
});

describe("a release before the previous one", () => {
  it("is named only by the code that converts its data", () => {
    const releases = oldReleases();
    expect(releases).toContain("0.1.0");
    const sources = [...PRODUCT, ...OTHER_SOURCES].filter((file) => !file.startsWith(MIGRATIONS));
    expect(sources.flatMap((file) => placed(file, oldMentions(textOf(file), releases)))).toEqual([]);
  });

  it("is found by its name, but not in an address or another number", () => {
    const mentions = ["Up to 0.5.0.", "// Release 0.5 wrote it"];
    const others = ["10.0.5.0", "0.5.0.1", "release 0.5.1", "wait 0.5 s"];
    expect(oldMentions([...others, ...mentions].join("\n"), ["0.5.0"])).toEqual(mentions);
  });
});
