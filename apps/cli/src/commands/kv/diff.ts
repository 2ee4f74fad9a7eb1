import { changesOf, kindOf } from "@strongroom/workflows/promote";
import { LocalError, RemoteError } from "../../errors.ts";
import { type KvPath, MOUNT_FLAG, nameOf, versionsFrom } from "../../http/kv-path.ts";
import { type KvSecret, readSecret } from "../../http/kv-secret.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { type ComparedPlaces, dataOf, findPlaces, namesBelow, readBelow } from "./compared-places.ts";

const MASK = "********";
const KINDS = ["added", "changed", "removed"] as const;

type Data = KvSecret["data"];
/** Two states of a secret. `name` is its name below the folders, or empty. */
type Pair = { readonly name: string; readonly before: Data; readonly after: Data };

export const kvDiff: Command = defineApiCommand({
  usage: "[options] PATH [OTHER_PATH]",
  description: `Compares two versions of a secret, two secrets or two folders, and lists the keys that differ. A key is "added" if only the second has it. Values are hidden unless -show-values is given. By default it compares the newest version with the one before.

  strongroom kv diff secret/app
  strongroom kv diff -versions=3,5 secret/app
  strongroom kv diff secret/staging/app secret/production/app
  strongroom kv diff secret/staging/ secret/production/`,
  flags: {
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    versions: { kind: "list", value: "N,N", help: "Old and new version of PATH." },
    "show-values": { kind: "switch", help: "Show the values." },
  },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional }) {
    const [path = "", other] = positional;
    const { mount } = flags;
    const versions = versionsFrom(flags.versions);
    if (versions.length !== 0 && (versions.length !== 2 || other !== undefined)) {
      throw new LocalError("-versions compares two versions of one secret, as in -versions=3,5.");
    }
    const api = connect({ isBulk: true });
    const places = other === undefined ? undefined : await findPlaces(api, { from: path, to: other, mount });
    const read = (secret: string, version?: number) => readSecret(api, secret, { mount, version });
    const ofSecrets = async (): Promise<readonly Pair[]> => {
      const [before, after] =
        other === undefined && versions.length === 0
          ? await newest(read, path)
          : await Promise.all([read(path, versions[0]), read(other ?? path, versions[1])]);
      return [{ name: "", before: before.data, after: after.data }];
    };
    const areFolders = places?.areFolders === true;
    const changes = (await (areFolders ? ofFolders(api, places) : ofSecrets())).flatMap(({ name, before, after }) =>
      changesOf(before, after)
        .sort((a, b) => (a.key < b.key ? -1 : 1))
        .map((change) => ({ ...change, name, kind: kindOf(change) })),
    );
    const shown = (value: unknown): string => (value === undefined ? "" : flags["show-values"] ? display(value) : MASK);
    const rows = changes.map(({ name, key, kind, before, after }) => [
      ...(areFolders ? [withoutControls(name)] : []),
      withoutControls(key),
      kind,
      shown(before),
      shown(after),
    ]);
    const keysOf = (kind: string): string[] =>
      changes.filter((each) => each.kind === kind).map(({ name, key }) => (areFolders ? `${name}#${key}` : key));
    const header = areFolders
      ? ["Secret", "Key", "Change", nameOf(places.from), nameOf(places.to)]
      : ["Key", "Change", "Old", "New"];
    return print(context, format, {
      body: Object.fromEntries(KINDS.map((kind) => [kind, keysOf(kind)])),
      table: () => (rows.length === 0 ? "No differences.\n" : table(header, rows)),
    });
  },
});

/** Throws `RemoteError` for a folder without secrets, since its name is probably mistyped. */
async function ofFolders(api: ServerApi, { from, to }: ComparedPlaces): Promise<readonly Pair[]> {
  const read = async (folder: KvPath) => {
    const names = await namesBelow(api, folder);
    if (names.length === 0) throw new RemoteError(`No secret found at ${nameOf(folder)}`, 404);
    return readBelow(api, folder, names);
  };
  const [before, after] = await Promise.all([read(from), read(to)]);
  const names = [...new Set([...before.keys(), ...after.keys()])].sort();
  return names.map((name) => ({ name, before: dataOf(before.get(name)), after: dataOf(after.get(name)) }));
}

async function newest(
  read: (path: string, version?: number) => Promise<KvSecret>,
  path: string,
): Promise<readonly [KvSecret, KvSecret]> {
  const after = await read(path);
  if (after.version === undefined)
    throw new LocalError("The secret has no versions. Give another one to compare it with.");
  if (after.version < 2) throw new RemoteError(`${after.path} has only one version.`, 404);
  return [await read(path, after.version - 1), after];
}
