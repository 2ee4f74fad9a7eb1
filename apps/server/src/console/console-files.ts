/**
 * Reads the files of the console or the manual into memory when a browser first asks for them. A package contains them. A
 * clone builds them then, if they are missing or older than their sources, so a site that is never opened costs no work.
 */

import { readdir, readFile, stat } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import type { ConsoleSource, ConsoleState, Site } from "@strongroom/api";
import { portablePath } from "@strongroom/os";
import { keptFiles, keptRelease } from "@strongroom/os/release";
import { asError, type RuntimeParts } from "@strongroom/runtime";
import { runBuild } from "./run-build.ts";

interface ConsoleLocation {
  readonly site: Site;
  /** The folder with `index.html`. */
  readonly built: string;
  /** Undefined in a package. */
  readonly sources?: {
    /** Files, and folders with all that is below them. */
    readonly paths: readonly string[];
    /** Resolves when the files are built. Rejects with the output of a failed build. */
    readonly build: () => Promise<void>;
  };
}

/** The disk is checked for changes at most once in this time. */
const CHECK_INTERVAL_MS = 1_000;
/** A request waits this long for a build, which usually ends sooner. */
const PATIENCE_MS = 4_000;

/** The paths in a clone whose change makes a site stale. */
const SOURCES = {
  console: ["src", "public", "index.html", "package.json", "vite.config.js"].map((name) => `apps/console/${name}`),
  manual: ["docs", "CHANGELOG.md", "apps/manual/src", "apps/manual/package.json"],
};

/** Returns the sites of this installation. Each is read only when it is asked for. */
export function installedSites(world: RuntimeParts): ConsoleSource {
  const kept = keptRelease();
  if (kept !== undefined) {
    const read: Partial<Record<Site, ConsoleState>> = {};
    return async (site) => {
      read[site] ??= stateOf(site, keptFiles(kept, site));
      return read[site];
    };
  }
  const sites = {
    console: new ConsoleFiles(locationOf("console"), world),
    manual: new ConsoleFiles(locationOf("manual"), world),
  };
  return (site) => sites[site].state();
}

function stateOf(site: Site, files: ReadonlyMap<string, Buffer>): ConsoleState {
  return files.size > 0 ? { kind: "ready", files } : { kind: "failed", reason: `this build has no ${site}` };
}

/** The bundle runs from a folder of `lib/src`. */
function locationOf(site: Site): ConsoleLocation {
  if (!import.meta.filename.endsWith(".ts")) return { site, built: resolve(import.meta.dirname, "../..", site) };
  const root = resolve(import.meta.dirname, "../../../..");
  const paths = SOURCES[site].map((path) => join(root, path));
  return {
    site,
    built: join(root, "apps", site, "build"),
    sources: { paths, build: () => runBuild(join(root, "packaging/src/build-site.ts"), site) },
  };
}

export class ConsoleFiles {
  readonly #location: ConsoleLocation;
  readonly #world: RuntimeParts;
  #state: ConsoleState = { kind: "building" };
  #checkedMs = Number.NEGATIVE_INFINITY;
  /** Resolves when the current check has ended or has taken `PATIENCE_MS`. */
  #checking: Promise<void> | undefined;
  /** The times of the sources and of the page that `#state` belongs to. */
  #version = "";

  constructor(location: ConsoleLocation, world: RuntimeParts) {
    this.#location = location;
    this.#world = world;
  }

  /** Never rejects. */
  async state(): Promise<ConsoleState> {
    const { clock, timers } = this.#world;
    if (this.#checking === undefined && clock.monotonicMs() - this.#checkedMs >= CHECK_INTERVAL_MS) {
      this.#checking = new Promise((done) => {
        const cancel = timers.after(PATIENCE_MS, done);
        void this.#check().finally(() => {
          this.#checkedMs = clock.monotonicMs();
          this.#checking = undefined;
          cancel();
          done();
        });
      });
    }
    await this.#checking;
    return this.#state;
  }

  /** A failed build is tried again only after a change, so requests cannot keep a node building. */
  async #check(): Promise<void> {
    const { site, built, sources } = this.#location;
    const { logger } = this.#world;
    const page = [join(built, "index.html")];
    const sourcesMs = await lastChangeMs(sources?.paths ?? []);
    let pageMs = await lastChangeMs(page);
    if (this.#version === `${sourcesMs} ${pageMs}`) return;
    try {
      if (sources !== undefined && pageMs < sourcesMs) {
        this.#state = { kind: "building" };
        logger.info(`building the ${site}`);
        await sources.build();
        pageMs = await lastChangeMs(page);
      }
      this.#state = { kind: "ready", files: await readFiles(built) };
    } catch (thrown) {
      const error = asError(thrown);
      logger.error(`the ${site} is unavailable`, { error });
      this.#state = { kind: "failed", reason: error.message };
    }
    this.#version = `${sourcesMs} ${pageMs}`;
  }
}

/** Returns -1 if none of the paths exists. The time of a folder reveals a deleted file. */
async function lastChangeMs(paths: readonly string[]): Promise<number> {
  let last = -1;
  for (const path of paths) {
    const below = await readdir(path, { recursive: true }).catch(() => []);
    const found = await Promise.allSettled(["", ...below].map((name) => stat(join(path, name))));
    for (const each of found) if (each.status === "fulfilled") last = Math.max(last, each.value.mtimeMs);
  }
  return last;
}

/** Reads the page first: a build writes it last, so the files that it names exist by then. */
async function readFiles(folder: string): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map([["index.html", await readFile(join(folder, "index.html"))]]);
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    const name = portablePath(relative(folder, path));
    if (!entry.isFile() || files.has(name)) continue;
    // Another node's build may be removing the files of the previous one.
    const file = await readFile(path).catch(() => undefined);
    if (file !== undefined) files.set(name, file);
  }
  return files;
}
