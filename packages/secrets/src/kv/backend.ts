/**
 * The key-value store, with versions (Vault's kv version 2) and without (version 1). Tuning converts a mount from
 * version 1 to 2 without rewriting rows. Every handler is a function of its transaction, the request and the log's
 * time. A write reads three rows (the mount's settings and links, the secret's metadata) and writes two.
 */
import { type Backend, type BackendFactory, defineBackend, LogicalError, REPORTS_JOB } from "@strongroom/logical";
import { exposureHooks, exposureJob } from "../common/exposures.ts";
import { agedSecrets } from "./aged-secrets.ts";
import { WATCH_PLAIN, WATCH_VERSIONED } from "./changes.ts";
import { currentPlain, currentVersioned, secretState } from "./current-version.ts";
import { EXPOSED_PLAIN, EXPOSED_VERSIONED } from "./exposed-values.ts";
import { keeperOf } from "./kept-keys.ts";
import { LOG_PLAIN, LOG_VERSIONED } from "./kept-versions.ts";
import { KEY_NAMES_PLAIN, KEY_NAMES_VERSIONED } from "./key-names.ts";
import { hasFolder, secretsIn, UPGRADED } from "./kv-rows.ts";
import { forgetClients, LINK_JOBS } from "./links/link-jobs.ts";
import { LINK_PATHS } from "./links/path-links.ts";
import { pathConfig } from "./path-config.ts";
import { COPY_PATHS, planMove } from "./path-copy.ts";
import { pathData } from "./path-data.ts";
import { pathDelete } from "./path-delete.ts";
import { pathDestroy } from "./path-destroy.ts";
import { pathMetadata } from "./path-metadata.ts";
import { pathPlain } from "./path-plain.ts";
import { pathRestore } from "./path-restore.ts";
import { pathRotate } from "./path-rotate.ts";
import { pathRotation } from "./path-rotation.ts";
import { pathSubkeys } from "./path-subkeys.ts";
import { pathUndelete } from "./path-undelete.ts";
import { pathUnversioned } from "./path-unversioned.ts";
import { pathReferences } from "./references/path-references.ts";
import { REFERENCE_JOBS } from "./references/reference-jobs.ts";
import { whyRetired } from "./retired-version.ts";
import { ROTATION_JOB } from "./rotate-secret.ts";
import { KV_STANDING } from "./standing.ts";

/** Mount type `kv` with `options.version` "1", Vault's default, or "2". `kv-v1`, `generic` and `kv-v2` are aliases. */
export const kvFactory: BackendFactory = {
  type: "kv",
  category: "secret",
  aliases: new Map([
    ["kv-v1", new Map([["version", "1"]])],
    ["generic", new Map()],
    ["kv-v2", new Map([["version", "2"]])],
  ]),
  agedSecrets,
  ownOptions: new Set([UPGRADED]),
  create: (mount): Backend => (versionOf(mount.options) === "2" ? versioned : plain),
  retune: (before, after) => {
    const [from, to] = [versionOf(before), versionOf(after)];
    const kept = before.get(UPGRADED) ?? "";
    if (from === to) return kept === "" ? after : new Map([...after, [UPGRADED, kept]]);
    if (from === "2") {
      throw new LogicalError("invalid_request", "cannot downgrade mount from KV version 2: its versions would be lost");
    }
    return new Map([...after, [UPGRADED, "true"]]);
  },
};

const versioned: Backend = defineBackend({
  type: "kv",
  title: "Key-value secrets",
  help: "This backend keeps JSON objects under paths, each in numbered versions that can be deleted, undeleted and destroyed.",
  paths: [
    pathConfig,
    pathData,
    pathDelete,
    pathUndelete,
    pathDestroy,
    pathMetadata,
    pathSubkeys,
    ...COPY_PATHS,
    pathRestore,
    pathRotation,
    pathRotate,
    pathReferences,
    ...LINK_PATHS,
    pathUnversioned,
  ],
  watchable: WATCH_VERSIONED,
  exposures: exposureHooks(EXPOSED_VERSIONED),
  jobs: [ROTATION_JOB, ...LINK_JOBS, exposureJob(EXPOSED_VERSIONED), REPORTS_JOB, ...REFERENCE_JOBS],
  currentVersion: currentVersioned,
  secretState,
  hasFolder,
  secretsIn,
  keyNames: KEY_NAMES_VERSIONED,
  keeperOf,
  changeLog: LOG_VERSIONED,
  planMove,
  whyRetired,
  standing: KV_STANDING,
  release: forgetClients,
});

const plain: Backend = defineBackend({
  type: "kv",
  help: "This backend keeps JSON objects under paths, the last one that was written under each.",
  paths: [pathPlain],
  watchable: WATCH_PLAIN,
  exposures: exposureHooks(EXPOSED_PLAIN),
  jobs: [exposureJob(EXPOSED_PLAIN), REPORTS_JOB],
  currentVersion: currentPlain,
  secretState,
  hasFolder,
  secretsIn,
  keyNames: KEY_NAMES_PLAIN,
  changeLog: LOG_PLAIN,
});

function versionOf(options: ReadonlyMap<string, string>): "1" | "2" {
  const version = options.get("version") ?? "1";
  if (version === "1" || version === "2") return version;
  throw new LogicalError(
    "unsupported_backend",
    `version ${JSON.stringify(version)} of the kv engine is not supported: mount it with the option version=1 or version=2`,
  );
}
