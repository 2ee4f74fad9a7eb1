/** The requests that write one object to the destination. */

import { randomBytes } from "node:crypto";
import type { HiddenSecrets } from "./hidden-secrets.ts";
import type { ImportRun } from "./import-run.ts";
import { readItem } from "./inventory.ts";
import { type Body, type Item, pick, put, sourceOf, type Write, without } from "./kind.ts";
import { isSet } from "./settings.ts";
import { toleranceOfCa } from "./vault-behaviour.ts";

/** Returns the object as the destination shows it afterwards. The fields named by `secrets` get random values. */
export async function writeItem(
  run: ImportRun,
  given: Pick<Write, "body" | "found" | "isCopy" | "item">,
  { isFirst, secrets, hidden }: { isFirst: boolean; secrets: readonly string[]; hidden: HiddenSecrets | undefined },
): Promise<Item | undefined> {
  const [{ source, target, record, snapshot }, { item, body, found }, { kind }] = [run, given, given.item];
  const readBack = (id: unknown): Promise<Item | undefined> => {
    const name = kind.byId === undefined ? item.name : (found?.name ?? String(id));
    return readItem(target, kind, { ...item, name, path: item.mount + kind.path + name }, true);
  };
  const write = hidden?.join?.write ?? kind.write;
  const keptId = snapshot !== undefined && kind.takesId && found === undefined ? { imported_id: item.id } : {};
  if (write !== undefined) return readBack(await write({ ...given, source, target, keptId }));
  if (kind.isOff?.(body)) return target.call({ method: "DELETE", path: item.path }).then(() => readBack(item.id));
  if (found === undefined && kind.withId !== undefined && record.keepsIds) {
    await put(target, item.mount + kind.withId.path, { id: item.id, ...pick(body, kind.withId.fields) });
    await put(target, item.path, body);
    return readBack(item.id);
  }
  // OpenBao refuses an empty time, which is needed only to remove one.
  const needless = body["expiration"] === "" && !isSet(found?.body["expiration"]) ? ["expiration"] : [];
  const request = {
    ...(found && hidden?.blanks),
    ...without(body, [...fieldsApart(kind), ...needless]),
    ...(await toleranceOfCa(target, kind, body)),
    ...(await kind.extraFields?.({ ...given, target })),
    ...(kind.bridged && found === undefined && !run.addsOnly && { imported_from: sourceOf(run, item) }),
    ...keptId,
    ...Object.fromEntries(secrets.map((name) => [name, randomBytes(32).toString("base64url")])),
    ...hidden?.join?.secrets,
    ...(kind.pauses && isFirst && { paused: true }),
    ...(kind.schedulesRoot && hasSchedule(body) && !hasSchedule(found?.body) && { paused: true }),
  };
  const send = (): Promise<Body> => put(target, found?.path ?? creationPath(item), request);
  const data = await (hidden?.announced(send) ?? send());
  if (kind.hasRoleIdPath && isSet(body["role_id"])) {
    await put(target, `${item.path}/role-id`, pick(body, ["role_id"]));
  }
  return readBack(data["id"] ?? data["method_id"]);
}

function hasSchedule(body: Body = {}): boolean {
  return isSet(body["rotation_period"]) || isSet(body["rotation_schedule"]);
}

/** The fields that a write to the object's own path does not take. */
export function fieldsApart({ hasRoleIdPath }: Item["kind"]): readonly string[] {
  return hasRoleIdPath ? ["role_id"] : [];
}

export function creationPath({ kind, mount, path }: Item): string {
  return kind.byId === undefined ? path : mount + kind.byId.path;
}
