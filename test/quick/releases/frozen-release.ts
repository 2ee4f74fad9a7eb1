/** The folders of `test/releases`, which are the list of releases. `docs/internals/testing.md` describes their files. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { present } from "@strongroom/runtime";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import type { Answer, Answers } from "./answers.ts";

export interface Release {
  readonly version: string;
  readonly commit: string;
  readonly clusterVersion: number;
}

export interface FrozenRelease extends Release {
  readonly frozenAt: string;
  readonly rootToken: string;
  readonly unsealKeys: readonly string[];
  readonly hasArchivedLog: boolean;
}

/** The names in the packed data. */
export const PACKED = { directory: "node-0", snapshot: "release.snap", archive: "archive" } as const;

/** The schedule that has archived the log. Its folder was on the machine that froze the release. */
export const ARCHIVE_SCHEDULE = "sys/storage/raft/snapshot-auto/config/archive";

/** From this cluster version on, the frozen cluster is a restored one, and its audit records are compressed and archived. */
export const TIMELINE_VERSION = 13;

/** No answer asks for this path, so a search that finds its write has read the release's audit records. */
export const AUDITED = "secret/data/audited";
export const AUDITED_SEARCH: Answer = { path: `sys/audit-search?path=${AUDITED}`, mentions: `"path":"${AUDITED}"` };

const FOLDER = resolve(import.meta.dirname, "../../releases");
/** The log, the snapshot and the archive have the same ciphertexts, with megabytes of zeros between them. */
const PACKING = { [constants.ZSTD_c_compressionLevel]: 19, [constants.ZSTD_c_windowLog]: 26 };
const UNPACKED_BYTES_MAX = 256 * 1024 * 1024;

/** Oldest first. */
export function frozenReleases(): readonly FrozenRelease[] {
  return readdirSync(FOLDER)
    .map((name) => JSON.parse(readFileSync(join(FOLDER, name, "release.json"), "utf8")) as FrozenRelease)
    .toSorted(
      (a, b) => a.version.localeCompare(b.version, "en", { numeric: true }) || a.clusterVersion - b.clusterVersion,
    );
}

/** Returns the only release from which a cluster upgrades while it serves. The checkout's own may be frozen too. */
export function previousRelease(): FrozenRelease {
  const release = frozenReleases().findLast(({ version }) => version === PREVIOUS_RELEASE.name);
  return present(release, "the previous release is frozen");
}

export function answersOf(release: Release): Answers {
  return JSON.parse(readFileSync(join(folderOf(release), "answers.json"), "utf8")) as Answers;
}

/** Creates the files of `PACKED` in `target`. */
export function unpack(release: Release, target: string): void {
  const input = zstdDecompressSync(readFileSync(join(folderOf(release), "data.tar.zst")));
  execFileSync("tar", ["-xf", "-", "--no-same-owner", "-C", target], { input });
}

/** Writes the folder of a release, and returns it. `source` has the files of `PACKED`. */
export function saveRelease(release: FrozenRelease, answers: Answers, source: string): string {
  const folder = folderOf(release);
  const flags = ["--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  const tar = execFileSync("tar", ["-cf", "-", ...flags, "-C", source, "."], { maxBuffer: UNPACKED_BYTES_MAX });
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "data.tar.zst"), zstdCompressSync(tar, { params: PACKING }));
  writeFileSync(join(folder, "release.json"), `${JSON.stringify(release, undefined, 2)}\n`);
  writeFileSync(join(folder, "answers.json"), oneAnswerALine(answers));
  return folder;
}

function folderOf({ version, commit }: Release): string {
  return join(FOLDER, `${version}-${commit}`);
}

function oneAnswerALine({ lasting, once, nextDay }: Answers): string {
  const lists = Object.entries({ lasting, once, nextDay }).map(
    ([name, list]) => `"${name}": [\n${list.map((answer) => JSON.stringify(answer)).join(",\n")}\n]`,
  );
  return `{\n${lists.join(",\n")}\n}\n`;
}
