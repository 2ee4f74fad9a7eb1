import type { ApiBody } from "../http/server-api.ts";
import { display } from "./output.ts";

type Member = Readonly<Record<string, unknown>>;

/** Returns the members in the data of `sys/storage/raft/configuration`. */
export function serversIn(data: ApiBody["data"]): readonly Member[] {
  return (data?.["config"] as { readonly servers?: readonly Member[] } | undefined)?.servers ?? [];
}

/** Adds how each member is doing to a table of members. Vault's servers do not report it. */
export function withMemberState(
  header: readonly string[],
  members: readonly Member[],
  rows: readonly (readonly string[])[],
): readonly [header: readonly string[], rows: readonly (readonly string[])[]] {
  if (!members.some((member) => "entries_behind" in member)) return [header, rows];
  const cell = (value: unknown): string => (value === null || value === undefined ? "" : display(value));
  return [
    [...header, "Sealed", "Entries Behind"],
    rows.map((row, i) => {
      const { online, sealed, entries_behind: behind } = members[i] ?? {};
      return [...row, online === false ? "offline" : cell(sealed), cell(behind)];
    }),
  ];
}

/** One line for members of which some may be sealed: `unsealed: node-0, node-1; still sealed: node-2`. */
export function unsealSummary(members: readonly Member[]): string {
  const named = (text: string, fits: (member: Member) => boolean): string[] => {
    const names = members.filter(fits).map(({ name, hostname }) => display(name ?? hostname));
    return names.length === 0 ? [] : [`${text}: ${names.join(", ")}`];
  };
  return [
    ...named("unsealed", ({ sealed }) => sealed === false),
    ...named("still sealed", ({ online, sealed }) => online !== false && sealed !== false),
    ...named("offline", ({ online }) => online === false),
  ].join("; ");
}
