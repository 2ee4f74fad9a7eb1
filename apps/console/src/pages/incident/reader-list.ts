/** Groups the reads of a secret by the client that can be offboarded for them. */
import type { AuditedRequest } from "../audit/trail.ts";

export interface Reader {
  /** The name that `offboard` takes: an entity's ID, a role's path or a token's ID. Empty without a token. */
  readonly client: string;
  /** The client's newest read. */
  readonly last: AuditedRequest;
  readonly tokens: Set<string>;
  readonly addresses: Set<string>;
  readonly paths: Set<string>;
  /** The display names and roles of its tokens. */
  readonly names: Set<string>;
}

/** Returns the clients that got a value, the newest reader first. */
export function readersOf(reads: readonly AuditedRequest[]): Reader[] {
  const readers = new Map<string, Reader>();
  const newestFirst = reads.toSorted((a, b) => (a.time < b.time ? 1 : -Number(a.time > b.time)));
  for (const read of newestFirst) {
    const client = clientOf(read);
    const key = client || ` ${read.client}`;
    const reader = readers.get(key) ?? {
      client,
      last: read,
      tokens: new Set(),
      addresses: new Set(),
      paths: new Set(),
      names: new Set(),
    };
    readers.set(key, reader);
    reader.paths.add(read.path);
    if (read.token) reader.tokens.add(read.token);
    if (read.address) reader.addresses.add(read.address);
    for (const name of [read.person_id && read.person, read.client, read.role]) if (name) reader.names.add(name);
  }
  return [...readers.values()];
}

/** A role of an enclosing namespace begins with a slash, and that of an old token is only a name. Neither can be offboarded. */
function clientOf({ person_id: person, role = "", token = "" }: AuditedRequest): string {
  const isPath = !role.startsWith("/") && `/${role}`.includes("/auth/");
  return person || (isPath ? role : token);
}
