/** The releases, which the changelog lists and git's history holds. */
import { ok } from "node:assert";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { present } from "@strongroom/runtime";
import { run } from "../install/command.ts";

export interface Release {
  readonly name: string;
  readonly commit: string;
  readonly clusterVersion: number;
}

const cwd = resolve(import.meta.dirname, "../../..");

/** Oldest first. */
export const RELEASES: readonly Release[] = releasesIn(readFileSync(join(cwd, "CHANGELOG.md"), "utf8"));

/** Returns the release for `oldest`, `newest`, or a commit as the changelog spells it. */
export function findRelease(word: string): Release {
  const found =
    { oldest: RELEASES[0], newest: RELEASES.at(-1) }[word] ?? RELEASES.find(({ commit }) => commit === word);
  const commits = RELEASES.map(({ commit }) => commit).join(", ");
  ok(found, `${word} is not a release: name oldest, newest or one of ${commits}`);
  return found;
}

export function hasCommit(commit: string): Promise<boolean> {
  return run("git", ["cat-file", "-e", commit], { cwd }).then(
    () => true,
    () => false,
  );
}

/** Returns the command of a release, which is installed only once. From 0.5.0 on that is its bundle, which starts faster. */
export async function installRelease({ commit, clusterVersion }: Release): Promise<string> {
  const [script, folder] = clusterVersion >= 10 ? ["release-bundle.sh", "lib"] : ["release.sh", "apps/cli"];
  return join((await run(join(cwd, "test/programs", script), [commit])).trim(), folder, "bin/strongroom.js");
}

/** Reads the table at the top of the changelog. Its first row has no commit until that version is released. */
function releasesIn(changelog: string): Release[] {
  const table = present(/^\|.*(?:\n\|.*)*/m.exec(changelog)?.[0], "the changelog begins with a table");
  const rows = table.split("\n").slice(2);
  return rows
    .flatMap((row, index) => {
      const [, name = "", commit, version] = /^\| \[([^\]]+)\]\S* \| ([0-9a-f]{7,40}) \| (\d+) \|$/.exec(row) ?? [];
      ok(commit !== undefined || index === 0, `this row of the changelog names no commit: ${row}`);
      return commit === undefined ? [] : [{ name, commit, clusterVersion: Number(version) }];
    })
    .reverse();
}
