/** The keys that sign identity tokens, and the IDs and secrets of the applications that log people in. */
import { nodeClock } from "@strongroom/runtime/node";
import type { ImportRun } from "../import/import-run.ts";
import { type Body, put, sourceOf } from "../import/kind.ts";
import type { PacedApi } from "../paced-api.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { itemsIn, joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type Joiner, type RowImporter } from "./row-importer.ts";

const [KEYS, CLIENTS] = ["OIDC keys", "OIDC applications"];

const joinKey: Joiner = (item, mount, run) => {
  const key = namedKey(mount, item.name);
  if (key === undefined) return item.name === "default" ? undefined : NOT_IN_SNAPSHOT;
  // The source makes the keys of `default` when it first needs them.
  if (!key.has("signing_key")) return undefined;
  if (key.text("signing_algorithm") !== item.body["algorithm"]) return NOT_IN_SNAPSHOT;
  const signing = [key.object("signing_key").text("kid"), key.object("next_signing_key").text("kid")];
  const latestMs = (key.timeMs("next_rotation") ?? 0) + key.seconds("verification_ttl") * 1000;
  const retired = key.objects("key_ring").flatMap((entry) => {
    const jwk = signing.includes(entry.text("key_id"))
      ? undefined
      : mount.rows.get(`oidc_tokens/public_keys/${entry.text("key_id")}`);
    return jwk === undefined
      ? []
      : { ...jwk.json().body, exp: Math.ceil((entry.timeMs("expire_at") ?? latestMs) / 1000) };
  });
  const secrets = {
    algorithm: key.text("signing_algorithm"),
    signing_key: key.object("signing_key").body,
    ...(key.has("next_signing_key") && { next_signing_key: key.object("next_signing_key").body }),
    retired_keys: retired,
  };
  return {
    secrets,
    // The destination refuses a key that rotates there.
    fits: (_found, isImported) => isImported || item.name === "default",
    write: async ({ target, body }) => {
      await put(target, `${item.mount}import/oidc-key/${item.name}`, {
        ...secrets,
        imported_from: sourceOf(run, item),
      });
      await put(target, item.path, body);
    },
  };
};

const joinClient: Joiner = (item, { rows }) => {
  if (item.kind.obstacle?.(item.body, item) !== undefined) return undefined;
  const client = rows.get(`oidc_provider/client/${item.name}`)?.json();
  if (client === undefined || client.text("client_id") !== item.id) return NOT_IN_SNAPSHOT;
  return {
    secrets: { imported_id: item.id, imported_secret: client.text("client_secret") },
    fits: (found, isImported) => isImported || found.id === item.id,
  };
};

export const OIDC_ROWS: RowImporter = {
  understands: { identity: ["oidc_tokens/", "oidc_provider/"] },
  joins: { identity: { "oidc/key/": joinKey, "oidc/client/": joinClient } },
  after: "setting",
  copy: eachMount(KEYS, async (mount, context, tally) => {
    const { run, copier, plans } = context;
    for (const client of joinedItems(context, mount, { what: CLIENTS, kindPath: "oidc/client/" })) {
      if ((plans && copier.writes.has(client.path)) || copier.found(client)?.id === client.id) tally.copied(CLIENTS);
      else tally.gap(CLIENTS, client.path, "it was created again here, and has another client ID");
    }
    const keys = joinedItems(context, mount, { what: KEYS, kindPath: "oidc/key/" });
    if (plans || keys.length === 0) return tally.copied(KEYS, keys.length);
    const there = await publishedBy(run.source, mount, run);
    const here = await publishedBy(run.target, mount, run);
    for (const { name, path } of keys) {
      const key = namedKey(mount, name);
      const current = key?.object("signing_key").text("kid") ?? "";
      const isExpired = (entry: StoredJson): boolean => (entry.timeMs("expire_at") ?? Infinity) <= nodeClock.wallMs();
      const ids = (key?.objects("key_ring") ?? [])
        .filter((entry) => !isExpired(entry))
        .map((entry) => entry.text("key_id"));
      // The source publishes only the keys that a role or an application uses.
      if (!there.has(current)) tally.copied(KEYS);
      else if ([current, ...ids].every((id) => !there.has(id) || there.get(id) === here.get(id))) tally.proven(KEYS);
      else tally.gap(KEYS, path, "it does not have the source's public keys here");
    }
    if ([...there.keys()].some((id) => mount.rows.get(`oidc_tokens/public_keys/${id}`) === undefined)) {
      tally.gap(KEYS, `${mount.path}oidc/.well-known/keys`, NOT_IN_SNAPSHOT);
    }
  }),
};

function namedKey({ rows }: SnapshotMount, name: string): StoredJson | undefined {
  return rows.get(`oidc_tokens/named_keys/${name}`)?.json();
}

/** Returns the public keys that verifiers get from a server, by their IDs. */
async function publishedBy(api: PacedApi, mount: SnapshotMount, run: ImportRun): Promise<ReadonlyMap<string, string>> {
  const published = new Map<string, string>();
  for (const path of [`${mount.path}oidc`, ...itemsIn(run, mount, "oidc/provider/").map((provider) => provider.path)]) {
    const keys = (await api.call({ method: "GET", path: `${path}/.well-known/keys` }, [404])).json?.["keys"];
    for (const { kid, alg, n, e, x, y } of Array.isArray(keys) ? (keys as Body[]) : []) {
      published.set(String(kid), JSON.stringify([alg, n, e, x, y]));
    }
  }
  return published;
}
