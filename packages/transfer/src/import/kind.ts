/** How a kind of object is found, read and written. `declared-kinds.ts` makes one from the declaration of a route. */
import type { RouteEntry } from "@strongroom/catalogue";
import type { PacedApi } from "../paced-api.ts";
import type { Need } from "../rights.ts";

export type Body = Readonly<Record<string, unknown>>;

/**
 * The order of writing. An object depends only on those of earlier stages, and on earlier rows of its table. Restrictions
 * arrive before the logins that they restrict, and quotas last, because they would slow the import.
 */
export type Stage = "alias" | "identity" | "last" | "login" | "mount" | "namespace" | "setting";

export interface Kind {
  /** A plural for the report. */
  readonly what: string;
  /** Path below the mount. With a slash at the end it is listed; otherwise it is a single object. */
  readonly path: string;
  /** The default is `setting`. */
  readonly stage?: Stage;
  /** Finds all objects, by name, in the response to a GET of `path`, in place of a list. */
  readonly table?: (data: Body) => Readonly<Record<string, Body>>;
  /** Belongs to the whole cluster, so a namespace has none. */
  readonly clusterWide?: true;
  /** Fields of a response that are no settings. */
  readonly computed?: readonly string[];
  /** Fields that no write changes. If they differ, the source has deleted the object and created another. */
  readonly immutable?: readonly string[];
  /** Turns a response into the settings, in the form of a request. */
  readonly body?: (data: Body) => Body;
  /** Reads settings that other endpoints have. */
  readonly more?: (read: (pathInMount: string) => Promise<Body | undefined>, name: string, data: Body) => Promise<Body>;
  /** Reads what the object inherits from its server, so that `body` has the settings that are in effect. */
  readonly inherited?: (api: PacedApi, place: Place, data: Body) => Promise<Body>;
  /** The settings that were written to the object, without those that it inherits. */
  readonly own?: (body: Body) => Body;
  /** The names of the settings in a response that have a value, and that `body` drops. */
  readonly lost?: (data: Body) => readonly string[];
  /** The field with an ID that the server chooses, and that other objects refer to. */
  readonly id?: string;
  /** Objects are listed by their IDs. They are created at `path`, and recognized by `key` at the other end. */
  readonly byId?: { readonly path: string; readonly key: (body: Body) => unknown };
  /** Creates an object with the ID that it has at the source, from these of its fields. */
  readonly withId?: { readonly path: string; readonly fields: readonly string[] };
  /** A new object takes its ID from the field `imported_id`, which a complete move sends. */
  readonly takesId?: true;
  /** The role's `role_id` is the alias of its logins, and is written to `role-id` below the role. */
  readonly hasRoleIdPath?: true;
  /** The path that deletes an object, if it is not the object's own. */
  readonly deletionPath?: (item: Place) => string;
  /** Lifts the protection of a copy that must go. Throws `RemoteError` if it must stay. */
  readonly allowDeletion?: (target: PacedApi, item: Item) => Promise<unknown>;
  /** The command line with which an operator deletes an object, if a `delete` of its path does not. */
  readonly deletionCommand?: (item: Place) => string;
  /** An object of this name at the destination stays as it is. The report only notes that of the source. */
  readonly keepsNamesake?: true;
  /** True for the settings that a server has before an operator changes them. */
  readonly isDefault?: (body: Body, name: string) => boolean;
  /** True for an object that the bridge has made in place of the source's. `write` completes it, and loses nothing of it. */
  readonly isBridged?: (body: Body) => boolean;
  /** The fields that a server never hands out. */
  readonly secrets?: (body: Body) => readonly string[];
  /** Further secrets, which the source shows and a copy omits. */
  readonly withheld?: (body: Body) => readonly string[];
  /** These of the `secrets` get random values in a new object, so that it does not work until an operator enters them. */
  readonly placeholders?: readonly string[];
  /** The fields that name the policies which the object gives, and those that have patterns of such names. */
  readonly policyFields?: readonly string[];
  readonly policyPatterns?: readonly string[];
  /** A login computes its policies, and so may get any. */
  readonly computesPolicies?: true;
  /** The fields that have no effect on access. */
  readonly harmless?: readonly string[];
  /** The fields with the CA of a connection. */
  readonly caFields?: readonly string[];
  /** The fields that only Vault makes use of, with its defaults. */
  readonly lacking?: RouteEntry["fields"];
  /** The names of the objects that every server creates by itself. */
  readonly builtIn?: readonly string[];
  /** A token that may not read it causes no failure. It is then listed as not compared. */
  readonly isOptional?: true;
  /** A write replaces all fields, and so would remove secrets that an operator has entered. */
  readonly replacesAll?: true;
  /** Returns the fields that a write needs beside the settings, or in place of one. */
  readonly extraFields?: (write: Pick<Write, "body" | "found" | "item" | "target">) => Body | Promise<Body>;
  /** True for the settings that only a deletion brings about. */
  readonly isOff?: (body: Body) => boolean;
  /** Its credentials stay at the source, where the bridge can check them. */
  readonly bridged?: true;
  /** The mount cannot call its provider until an operator has entered the secrets of this object. */
  readonly connects?: true;
  /** A write asks the mount's provider, so the object waits for the next import if the credentials are still missing. */
  readonly isLookedUp?: true;
  /** Another server rotates the password until the cut-over. */
  readonly pauses?: true;
  /** The fields with the credential that such a role hands out. */
  readonly handsOut?: readonly string[];
  /** The settings may have a schedule for `rotate-root`, which another server follows until the cut-over. */
  readonly schedulesRoot?: true;
  /** A complete move pauses the object. This path ends the pause, and no `rotate-role` belongs to it. */
  readonly resumePath?: (item: Pick<Place, "path">) => string;
  /** Without the object, the logins of its mount, or of its namespace for `sys/`, would have more access. */
  readonly restricts?: true;
  /** Why the object cannot move. Without `body`, such objects are only listed, and not read. */
  readonly obstacle?: (body: Body, item: Place) => string | undefined;
  /** The obstacle is that the source does not hand the object out. That is no failure of the import. */
  readonly unexportable?: true;
  /** What an operator must enter or issue again, with the command. */
  readonly credential?: (body: Body, item: Place) => string | undefined;
  /** Throws `RemoteError` if `write` would destroy something of the existing object. A plan calls it too. */
  readonly check?: (
    write: Omit<Write, "keptId"> & { readonly found: Item; readonly isRehearsed: boolean },
  ) => Promise<void> | void;
  /** Throws `RemoteError` if the destination could not take the object. It precedes the write, and a plan calls it too. */
  readonly trial?: (target: PacedApi, body: Body) => Promise<void>;
  /** The requests of `write` that a plan checks. */
  readonly needs?: (item: Item, found: Item | undefined) => readonly Need[];
  /** Writes what a single request to its path cannot. All settings are passed on. Returns the ID of a new object. */
  readonly write?: (write: Write) => Promise<string | undefined> | Promise<void>;
}

export interface Place {
  /** Relative to the namespace of the command: "", or a path with a slash at the end. */
  readonly namespace: string;
  /** The mount, with the namespace and with a slash at the end. */
  readonly mount: string;
  readonly name: string;
  readonly path: string;
}

export interface Item extends Place {
  readonly kind: Kind;
  readonly body: Body;
  readonly id: string | undefined;
  /** False if `-only` excludes the object, which is then read only to judge access. */
  readonly selected: boolean;
  /** The names of the settings that have a value, and that `body` lacks. */
  readonly lost?: readonly string[];
  /** Why Strongroom cannot take the object under its name, with the remedy. */
  readonly refusal?: string;
  /** Present for a mount or a database connection that needs a plugin here. */
  readonly plugin?: PluginUse;
}

export interface PluginUse {
  /** Why it cannot move, with the remedy. The other members are absent then. */
  readonly obstacle?: string;
  /** The version of the plugin's registration at the destination. */
  readonly version?: string;
  /** The mount's `backend_aware_uuid` at the source. */
  readonly backendUuid?: string;
}

export interface Write {
  readonly source: PacedApi;
  readonly target: PacedApi;
  readonly item: Item;
  readonly body: Body;
  /** The object at the destination. */
  readonly found: Item | undefined;
  /** `found` has come from a snapshot, and is still as it was imported. */
  readonly isCopy: boolean;
  /** The field that gives a new object the source's ID, if it is to keep that. */
  readonly keptId: Body;
}

/** Returns the value of `imported_from` for an object: the source's cluster, and the mount's whole path there. */
export function sourceOf(
  { source, clusterId }: { source: PacedApi; clusterId: string },
  { mount }: Pick<Place, "mount">,
): string {
  return `${clusterId}/${source.inNamespace ? `${source.namespace}/` : ""}${mount}`;
}

export function isConnection({ kind, body }: Item): boolean {
  return kind.path === "config/" && "plugin_name" in body;
}

/** Returns the names of the secrets that an operator must enter again. */
export function secretsOf({ kind, body }: Item): readonly string[] {
  return [...new Set([...(kind.secrets?.(body) ?? []), ...(kind.withheld?.(body) ?? [])])];
}

export function strings(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

export function without(body: Body, names: readonly string[]): Body {
  return Object.fromEntries(Object.entries(body).filter(([name]) => !names.includes(name)));
}

export function pick(body: Body, names: readonly string[]): Body {
  return Object.fromEntries(Object.entries(body).filter(([name]) => names.includes(name)));
}

/** Writes `body`, and returns the data of the response. */
export async function put(api: PacedApi, path: string, body: Body): Promise<Body> {
  return (await api.call({ method: "PUT", path, body: JSON.stringify(body) })).json?.data ?? {};
}

/** Returns undefined if the object or the endpoint does not exist. Servers also say so with 400 and 405. */
export async function get(api: PacedApi, path: string, method: "GET" | "LIST" = "GET"): Promise<Body | undefined> {
  const { status, json } = await api.call({ method, path }, method === "GET" ? [400, 404, 405] : [404, 405]);
  return status === 200 ? (json?.data ?? undefined) : undefined;
}
