/** The members of an audit record that a reconciliation reads (docs/formats/audit.md). */
export type Data = Readonly<Record<string, unknown>>;

interface RecordedAuth {
  readonly client_token?: string;
  readonly accessor?: string;
  readonly display_name?: string;
  readonly num_uses?: number;
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface RequestRecord {
  readonly time: string;
  readonly type: string;
  readonly seq?: number;
  /** A device has cut the record to its ID, operation and path. It lacks even the namespace and the error. */
  readonly shortened?: true;
  readonly auth?: RecordedAuth;
  readonly request?: {
    readonly id?: string;
    readonly operation?: string;
    readonly path?: string;
    readonly mount_point?: string;
    readonly mount_type?: string;
    readonly client_token?: string;
    readonly namespace?: { readonly path?: string };
    readonly data?: Data;
    readonly held?: true;
  };
  readonly response?: {
    readonly auth?: RecordedAuth;
    readonly data?: Data;
    readonly secret?: { readonly lease_id?: string };
    readonly warnings?: readonly string[];
    readonly wrap_info?: { readonly token?: string; readonly accessor?: string };
  };
  readonly error?: string;
  /** Missing in records of the first formats, like `ended`. */
  readonly status?: string;
  /** The error came after the commit. Records of the first formats never have it. */
  readonly committed?: true;
  readonly ended?: { readonly kind: string; readonly name: string; readonly of?: string };
}

/** Where a request went. Namespaces and mounts end with a slash, and the root namespace is "". */
export interface Place {
  readonly namespace: string;
  /** The path within the namespace. */
  readonly path: string;
  /** The mount with its namespace. */
  readonly mount: string;
  readonly type: string;
  readonly inMount: string;
}

export const HOLD = "sys/storage/raft/hold";

/** Something that an operator must still do. */
export interface Task {
  readonly kind: string;
  readonly path: string;
  readonly time: string;
  readonly remedy: string;
  /** Set for a period whose records are known to be missing. */
  readonly loss?: true;
}

export function placeOf({ request = {} }: RequestRecord): Place {
  const { path = "", mount_point: point = "", mount_type: type = "" } = request;
  const namespace = request.namespace?.path ?? "";
  const [mount, inMount] = [namespace + point, path.slice(point.length)];
  return { namespace, path, mount, type: type.replace(/^ns_/, ""), inMount };
}

/**
 * The run of an approved request has records of its own. In a record without `held`, only the response shows a gate: it has nothing but
 * a wrapping token and a warning. A wrapped response is recorded with its content, and a rewrap has no warning.
 */
export function wasHeld({ request, response: { wrap_info, warnings, data, auth } = {} }: RequestRecord): boolean {
  return request?.held ?? (wrap_info !== undefined && warnings !== undefined && !data && !auth);
}

export function isWrite({ request }: RequestRecord): boolean {
  return ["create", "update", "patch", "delete", "recover"].includes(request?.operation ?? "");
}

/** A recovery that compares first reports whether it has written. Its plan never does. */
export function wroteNothing({ request, response }: RequestRecord): boolean {
  return request?.operation === "recover" && response?.data?.["written"] === false;
}

export function hasSucceeded({ type, error }: RequestRecord): boolean {
  return type === "response" && error === undefined;
}
