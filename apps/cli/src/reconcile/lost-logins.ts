/** The logins that a leaver has used since the backup. Without their aliases, the restored cluster would admit them as new people. */
import { asOffboarded } from "@strongroom/logical/bridge";
import { type PacedApi, put } from "@strongroom/transfer";
import { placeOf, type RequestRecord } from "./recorded-request.ts";

export type Login = Readonly<Record<"namespace" | "entityId" | "mountAccessor" | "displayName" | "name", string>>;

/** A display name is the mount's path and, for the methods that people use, the name of the alias. */
export function loginOf(record: RequestRecord): Login | undefined {
  const { entity_id: entityId, display_name: displayName = "" } = record.response?.auth ?? {};
  const { mount_accessor: mountAccessor = "", mount_point: point = "" } = record.request ?? {};
  const prefix = point.slice("auth/".length).replaceAll("/", "-");
  const { namespace, type } = placeOf(record);
  if (!entityId || type === "token" || !displayName.startsWith(prefix)) return undefined;
  return { namespace, entityId, mountAccessor, displayName, name: displayName.slice(prefix.length) };
}

/** Gives a free name to a new, offboarded entity, and returns its ID. A name that is taken may be another person's, and is left alone. */
export async function lockOut(api: PacedApi, { namespace, mountAccessor, name }: Login): Promise<string | undefined> {
  const path = `${namespace}identity/`;
  const body = JSON.stringify({ alias_name: name, alias_mount_accessor: mountAccessor });
  if ((await api.call({ method: "PUT", path: `${path}lookup/entity`, body }, [400])).status !== 204) return undefined;
  // The alias comes first, so that a concurrent login gets the same entity. A name that is locked out already is refused.
  const alias = JSON.stringify({ name, mount_accessor: mountAccessor });
  const { json } = await api.call({ method: "PUT", path: `${path}entity-alias`, body: alias }, [403]);
  const id = json?.data?.["canonical_id"] as string | undefined;
  if (id !== undefined) await put(api, `${path}entity/id/${id}`, asOffboarded({}));
  return id;
}
