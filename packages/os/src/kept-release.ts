/**
 * Lets a process outlive the files of its release (ADR 121). Linux keeps a deleted file for as long as it is open, so the
 * process opens the pack and LevelDB's binding at its start, and reads no other installed file afterwards.
 */
import { existsSync, openSync, readdirSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { SYSTEM } from "./name.ts";
import { importFromPack, openPack } from "./release-pack.ts";
import { type ReleaseRecord, readReleaseRecord } from "./release-record.ts";

/** Plain data, which each new thread inherits. */
export interface KeptRelease {
  readonly record: ReleaseRecord;
  readonly lib: string;
  /** The command that has started the process, if it leads to `lib`. An upgrade may move a link on its way. */
  readonly command: string | undefined;
  readonly packDescriptor: number;
  /** Undefined if the release has no binding for this processor. */
  readonly bindingDescriptor: number | undefined;
}

const KEY = "strongroom.release";
const DESCRIPTORS = "/proc/self/fd";

/** Opens the files of the release in `lib`, and makes this thread import from them. Does nothing in a clone or without /proc. */
export function keepRelease(lib: string, calledAs: string | undefined): void {
  const record = SYSTEM === "linux" && existsSync(DESCRIPTORS) ? readReleaseRecord(lib) : undefined;
  if (record === undefined) return;
  const binding = bindingIn(lib);
  const kept: KeptRelease = {
    record,
    lib,
    command: calledAs && libOf(calledAs) === lib ? resolve(calledAs) : undefined,
    packDescriptor: openSync(join(lib, record.pack), "r"),
    bindingDescriptor: binding === undefined ? undefined : openSync(binding, "r"),
  };
  setEnvironmentData(KEY, kept);
  importFromPack(openPack(kept.packDescriptor), pathToFileURL(`${lib}/`).href);
}

/** Returns undefined unless `keepRelease` has kept one. */
export function keptRelease(): KeptRelease | undefined {
  return getEnvironmentData(KEY) as KeptRelease | undefined;
}

/** Returns the release that a restart would run, or undefined if that has no record. */
export function installedRelease({ lib, command }: KeptRelease): ReleaseRecord | undefined {
  const installed = command === undefined ? lib : libOf(command);
  return installed === undefined ? undefined : readReleaseRecord(installed);
}

/** Returns the files of a folder of the kept release, by their paths in it. */
export function keptFiles({ packDescriptor }: KeptRelease, folder: string): ReadonlyMap<string, Buffer> {
  const pack = openPack(packDescriptor);
  const names = pack.names().filter((name) => name.startsWith(`${folder}/`));
  return new Map(names.map((name) => [name.slice(folder.length + 1), pack.read(name)]));
}

/** Loads LevelDB's binding of the kept release. Returns its exports, or undefined if none is kept. */
export function keptBinding(): unknown {
  const descriptor = keptRelease()?.bindingDescriptor;
  if (descriptor === undefined) return undefined;
  const binding = { exports: {} };
  process.dlopen(binding, `${DESCRIPTORS}/${descriptor}`);
  return binding.exports;
}

/** Every command lies in `bin`, beside `lib`. */
function libOf(command: string): string | undefined {
  return existsSync(command) ? resolve(realpathSync(command), "../../lib") : undefined;
}

/** Chooses between the builds for musl and glibc as LevelDB's own loader does. */
function bindingIn(lib: string): string | undefined {
  const folder = join(lib, "src/chunks/prebuilds", `linux-${process.arch}`);
  const isMusl = process.env["LIBC"] ? process.env["LIBC"] === "musl" : existsSync("/etc/alpine-release");
  const name = (existsSync(folder) ? readdirSync(folder) : []).find(
    (each) => each.endsWith(".node") && each.includes(".musl.") === isMusl,
  );
  return name && join(folder, name);
}
