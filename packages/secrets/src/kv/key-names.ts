/** The names of folders, secrets and keys, for a search that shows no value. */
import { type KeyNameHooks, parseJson, STORED_JSON_LIMITS } from "@strongroom/logical";
import { readableVersion } from "./find-version.ts";
import { KvRows } from "./kv-rows.ts";
import { listPlain, readPlain } from "./plain-rows.ts";

export const KEY_NAMES_VERSIONED: KeyNameHooks = {
  listedAt: "metadata/",
  list: (context, folder) => KvRows.of(context).list(folder, {}),
  keysOf(context, name) {
    const rows = KvRows.of(context);
    const version = readableVersion(rows.metadata(name), context.nowMs);
    return version === undefined ? [] : keysIn(rows.data(name, version));
  },
};

export const KEY_NAMES_PLAIN: KeyNameHooks = {
  listedAt: "",
  list: ({ storage }, folder) => listPlain(storage, folder),
  keysOf({ storage }, name) {
    const secret = readPlain(storage, name);
    return secret === undefined ? [] : keysIn(secret.json);
  },
};

function keysIn(json: Uint8Array): readonly string[] {
  const members = parseJson(json, STORED_JSON_LIMITS).object()?.members() ?? [];
  return members.map(({ key }) => key);
}
