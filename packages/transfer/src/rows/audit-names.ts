/**
 * Frees the names of the source's audit devices, which the copier then writes. Terraform and the shippers of logs know a
 * device by its name and its options, and no write changes an enabled one.
 */
import { type Item, put } from "../import/kind.ts";
import { differences } from "../import/settings.ts";
import { eachMount, type RowContext, type RowImporter } from "./row-importer.ts";

const WHAT = "audit devices of this cluster";
const PREFIX = "strongroom-";

export const AUDIT_NAMES: RowImporter = {
  understands: { system: [] },
  after: "secrets",
  copy: eachMount(WHAT, async ({ namespace }, context, tally) => {
    const { from, to } = context.run;
    const devices = namespace.path === "" ? [...from.items.values()].filter(({ kind }) => kind.path === "audit/") : [];
    for (const device of devices.filter(isFile)) {
      const found = to.items.get(device.path);
      // The options of other types may be hidden, so such a device cannot be enabled again.
      if (
        !device.selected ||
        found === undefined ||
        !isFile(found) ||
        differences(found.body, device.body).length === 0
      )
        continue;
      await tally.attempt(WHAT, device.path, async () => {
        const name = await free(context, found, device);
        if (name !== undefined)
          tally.notes.add(
            `This cluster's own audit device ${found.name}/ ${context.plans ? "will be" : "is now"} ${name}/.`,
          );
      });
    }
  }),
};

/** Returns the name under which the device of this cluster goes on, unless the source's takes its place. */
async function free({ run, plans }: RowContext, found: Item, device: Item): Promise<string | undefined> {
  const { target, to, record } = run;
  const remove = () => target.call({ method: "DELETE", path: found.path });
  if (record.get(device.path) !== undefined || fileOf(found) === fileOf(device)) {
    await device.kind.trial?.(target, device.body);
    if (!plans) {
      await remove();
      await put(target, device.path, device.body).catch(async (error: unknown) => {
        // The cluster must not stay without its device.
        await put(target, found.path, found.body);
        throw error;
      });
    }
    to.items.set(found.path, { ...found, body: device.body });
    return undefined;
  }
  const path = `${found.mount}${found.kind.path}${PREFIX}${found.name}`;
  // An import that was interrupted may have enabled it already.
  const renamed = to.items.get(path);
  if (!plans && (renamed === undefined || fileOf(renamed) !== fileOf(found))) await put(target, path, found.body);
  if (!plans) await remove();
  to.items.delete(found.path);
  return PREFIX + found.name;
}

function isFile({ body }: Item): boolean {
  return body["type"] === "file";
}

function fileOf({ body }: Item): unknown {
  return (body["options"] as Item["body"] | null)?.["file_path"];
}
