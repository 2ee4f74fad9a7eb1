/** Transit keys with all their versions. Their two rows are a backup, so they stay as unexportable as they were. */

import { randomBytes } from "node:crypto";
import { RemoteError } from "@strongroom/client/commands";
import { forEachAtOnce } from "../at-once.ts";
import type { ImportRun } from "../import/import-run.ts";
import { type Body, type Item, put } from "../import/kind.ts";
import { differences, isSet } from "../import/settings.ts";
import { firstOwnVersion, keepFlags, keyDeletionCommand } from "../import/transit-keys.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type Joiner, type RowImporter } from "./row-importer.ts";

type Servers = Pick<ImportRun, "source" | "target">;

const WHAT = "keys";
const VERSIONS_A_REQUEST = 200;
const CONTEXT = Buffer.from("proof of a move").toString("base64");
/** These have the same names in the row and in a read. */
const SETTINGS = [
  "latest_version",
  "min_encryption_version",
  "exportable",
  "allow_plaintext_backup",
  "deletion_allowed",
];

const joinKey: Joiner = (item, { rows }) => {
  const [policy, archive] = [rows.get(`policy/${item.name}`)?.json(), rows.get(`archive/${item.name}`)?.json()];
  if (policy === undefined) return NOT_IN_SNAPSHOT;
  const times = creationTimes(policy, archive);
  const stored = {
    ...Object.fromEntries(SETTINGS.map((name) => [name, policy.body[name]])),
    min_decryption_version: Math.max(1, policy.integer("min_decryption_version")),
    auto_rotate_period: policy.seconds("auto_rotate_period"),
  };
  if (differences(item.body, stored).length > 0 || !hasVersionsOf(times, item)) return NOT_IN_SNAPSHOT;
  return {
    secrets: { versions: [...times], keys: policy.body["keys"] },
    fits: () => true,
    check: async ({ found, isCopy, isRehearsed, ...servers }) => {
      if (isRehearsed) return;
      if ((isCopy && found.body["first_own_version"] === undefined) || (await isSameKey(servers, times, found))) return;
      const reason = "the key here has a version that the source's lacks, and is kept. If no ciphertext needs it";
      throw new RemoteError(`${reason}, import again after: ${keyDeletionCommand(item)}`, 409);
    },
    write: async (write) => {
      const { target, found } = write;
      const backup = Buffer.from(JSON.stringify({ policy: policy.body, archived_keys: archive?.body ?? {} }));
      await put(target, `${item.mount}restore/${item.name}`, {
        backup: backup.toString("base64"),
        force: found !== undefined,
        paused: isSet(item.body["auto_rotate_period"]),
      });
      backup.fill(0);
      await keepFlags(write);
    },
  };
};

export const TRANSIT_ROWS: RowImporter = {
  understands: { transit: ["policy/", "archive/", "config/keys", "config/cache", "import/"] },
  joins: { transit: { "keys/": joinKey } },
  after: "setting",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    if (mount.rows.folder("import/").count() > 0)
      tally.left("wrapping keys", "this cluster makes its own for imports of keys");
    await forEachAtOnce(joinedItems(context, mount, { what: WHAT, kindPath: "keys/" }), async (item) => {
      // Neither server uses a key that is soft-deleted.
      if (context.plans || item.body["soft_deleted"] === true) return tally.copied(WHAT);
      const isProven = await tally.attempt(WHAT, item.path, () => agrees(context.run, item));
      if (isProven) tally.proven(WHAT);
      if (isProven === false) tally.gap(WHAT, item.path, "it does not give the same results as the source's key");
    });
  }),
};

/** Returns the second in which each version was made, by its number. */
function creationTimes(policy: StoredJson, archive: StoredJson | undefined): ReadonlyMap<number, number> {
  const [active, first] = [policy.object("keys"), policy.integer("archive_min_version")];
  const entries = [
    ...(archive?.objects("keys") ?? []).map((entry, index) => [first + index, entry] as const),
    ...Object.keys(active.body).map((number) => [Number(number), active.object(number)] as const),
  ];
  const secondOf = (entry: StoredJson): number =>
    Math.floor((entry.timeMs("time") ?? entry.integer("creation_time") * 1000) / 1000);
  return new Map(entries.filter(([number]) => number > 0).map(([number, entry]) => [number, secondOf(entry)]));
}

/** True unless a read shows a version that was made at another time. It may show one that was trimmed since. */
function hasVersionsOf(times: ReadonlyMap<number, number>, { body }: Item): boolean {
  const versions = Object.entries(body["versions"] as Body);
  return versions.every(([number, second]) => (times.get(Number(number)) ?? second) === second);
}

/** True if the source's key continues the one here, so that replacing it loses no version. */
async function isSameKey(servers: Servers, times: ReadonlyMap<number, number>, found: Item): Promise<boolean> {
  const own = firstOwnVersion(found.body);
  if (own !== undefined) return times.has(own - 1) && !times.has(own);
  const latest = Number(found.body["latest_version"]);
  if (!times.has(latest) || !hasVersionsOf(times, found)) return false;
  // A read of an HMAC key shows no times, and two keys can be made in one second.
  const usable = (await servers.source.call({ method: "GET", path: found.path })).json?.data ?? {};
  const isRetired = latest < Number(usable["min_decryption_version"]);
  if (isRetired || [usable, found.body].some((key) => key["soft_deleted"] === true))
    return found.body["type"] !== "hmac";
  return agrees(servers, found, latest);
}

/** Checks the versions from `lowest` on that can be used, by their public parts or by what one server makes and the other opens. */
async function agrees({ source, target }: Servers, { mount, name, path, body }: Item, lowest = 1): Promise<boolean> {
  const type = String(body["type"]);
  const context = body["derived"] === true ? { context: CONTEXT } : {};
  const latest = Number(body["latest_version"]);
  const from = (...minimums: readonly string[]): number[] => {
    const first = Math.max(lowest, ...minimums.map((each) => Number(body[each])));
    return Array.from({ length: latest - first + 1 }, (_, index) => first + index);
  };
  const sample = randomBytes(16).toString("base64");
  const versions = from("min_decryption_version", "min_encryption_version");
  if (type === "hmac") {
    for (const version of versions) {
      const { hmac } = await put(target, `${mount}hmac/${name}`, { input: sample, key_version: version });
      if ((await put(source, `${mount}verify/${name}`, { input: sample, hmac }))["valid"] !== true) return false;
    }
    return versions.length > 0;
  }
  if (/aes|chacha/.test(type)) {
    for (let at = 0; at < versions.length; at += VERSIONS_A_REQUEST) {
      const some = versions.slice(at, at + VERSIONS_A_REQUEST);
      const plain = some.map((version) => ({ plaintext: sample, key_version: version, ...context }));
      const sealed = resultsOf(await put(target, `${mount}encrypt/${name}`, { batch_input: plain }));
      const request = JSON.stringify({ batch_input: sealed.map(({ ciphertext }) => ({ ciphertext, ...context })) });
      const { json } = await source.call({ method: "PUT", path: `${mount}decrypt/${name}`, body: request }, [400]);
      if (resultsOf(json?.data).filter(({ plaintext }) => plaintext === sample).length !== some.length) return false;
    }
    return versions.length > 0;
  }
  const [there, here] = await Promise.all(
    [source, target].map(async (api) => {
      const keys = (await api.call({ method: "GET", path, query: context })).json?.data?.["keys"];
      const publicKey = (version: number): string =>
        (keys as Record<number, { readonly public_key?: string } | undefined>)[version]?.public_key ?? "";
      return from("min_decryption_version").map((version) => publicKey(version).replace(/\s/g, ""));
    }),
  );
  return here !== undefined && here.length > 0 && here.every((key, index) => key !== "" && key === there?.[index]);
}

function resultsOf(data: Body | null | undefined): readonly Body[] {
  const results = data?.["batch_results"];
  return Array.isArray(results) ? results : [];
}
