import { changesOf, kindOf } from "@strongroom/workflows/promote";
import { LocalError, RemoteError } from "../../errors.ts";
import { MOUNT_FLAG, versionsFrom } from "../../http/kv-path.ts";
import { type KvSecret, readSecret } from "../../http/kv-secret.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

const MASK = "********";

export const kvDiff: Command = defineApiCommand({
  usage: "[options] PATH [OTHER_PATH]",
  description: `Compares two versions of a secret, or two secrets, and lists the keys that differ. Values are hidden unless -show-values is given. By default it compares the newest version with the one before.

  strongroom kv diff secret/app
  strongroom kv diff -versions=3,5 secret/app
  strongroom kv diff secret/staging/app secret/production/app`,
  flags: {
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    versions: { kind: "list", value: "N,N", help: "Old and new version of PATH." },
    "show-values": { kind: "switch", help: "Show the values." },
  },
  async run(context, { connect, flags, format, positional }) {
    const [path = "", other] = positional;
    const versions = versionsFrom(flags.versions);
    if (versions.length !== 0 && (versions.length !== 2 || other !== undefined)) {
      throw new LocalError("-versions compares two versions of one secret, as in -versions=3,5.");
    }
    const api = connect();
    const read = (secret: string, version?: number) => readSecret(api, secret, { mount: flags.mount, version });
    const [before, after] =
      other === undefined && versions.length === 0
        ? await newest(read, path)
        : await Promise.all([read(path, versions[0]), read(other ?? path, versions[1])]);
    const changes = changesOf(before.data, after.data)
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .map((change) => [change.key, kindOf(change)] as const);
    const shown = (data: KvSecret["data"], key: string): string =>
      !Object.hasOwn(data, key) ? "" : flags["show-values"] ? display(data[key]) : MASK;
    const rows = changes.map(([key, change]) => [key, change, shown(before.data, key), shown(after.data, key)]);
    const fields = Object.fromEntries(
      (["added", "changed", "removed"] as const).map((kind) => [
        kind,
        changes.filter(([, change]) => change === kind).map(([key]) => key),
      ]),
    );
    return print(context, format, {
      body: fields,
      table: () => (rows.length === 0 ? "No differences.\n" : table(["Key", "Change", "Old", "New"], rows)),
    });
  },
});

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
