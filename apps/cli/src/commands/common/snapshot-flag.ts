export const SNAPSHOT_FLAG = {
  "snapshot-id": { kind: "string", value: "ID", help: "Read from this loaded snapshot, not from the cluster's data." },
} as const;

/** The parameter that makes a read or a list use a loaded snapshot. */
export function snapshotQuery(flags: {
  readonly "snapshot-id"?: string | undefined;
}): Readonly<Record<string, string>> {
  const id = flags["snapshot-id"];
  return id === undefined ? {} : { read_snapshot_id: id };
}
