/** The tables and sentences of `consumers`. */
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

type State = "outdated" | "silent" | "current" | "stopped";

export interface Listing {
  readonly consumers: readonly Readonly<
    Record<"path" | "host" | "instance" | "identity" | "version" | "current_version" | "last_report", string> & {
      state: State;
      expired: boolean;
    }
  >[];
  readonly counts: Readonly<Record<State, number>>;
  readonly complete: boolean;
}

export interface Readers {
  readonly readers: readonly Readonly<
    Record<"path" | "client" | "role" | "token" | "address" | "last_read", string> & { version: number }
  >[];
  readonly since?: string;
  readonly complete: boolean;
  readonly gaps: readonly Readonly<Record<"node" | "kind" | "message", string>>[];
}

/** More current consumers than this would push the others off the screen. */
export const CURRENT_SHOWN = 50;

export function isDone({ counts: { current, outdated, silent }, complete }: Listing): boolean {
  return complete && current > 0 && outdated + silent === 0;
}

export function consumersText(path: string, listing: Listing, { all }: { readonly all: boolean }): string {
  const { current, outdated, silent, stopped } = listing.counts;
  const isShown = (state: State): boolean =>
    all || (state === "current" ? current <= CURRENT_SHOWN : state !== "stopped");
  const shown = listing.consumers.filter(({ state }) => isShown(state));
  const isFolder = shown.some((each) => each.path !== path);
  const rows = shown.map((each) => [
    ...(isFolder ? [each.path] : []),
    `${each.host}/${each.instance}`,
    each.identity,
    each.version || "-",
    each.state === "current" && each.expired ? "current, silent" : each.state,
    seconds(each.last_report),
  ]);
  const header = [...(isFolder ? ["Secret"] : []), "Consumer", "Identity", "Version", "State", "Last report"];
  const total = current + outdated + silent;
  const versions = new Set(listing.consumers.map((each) => each.current_version));
  const [version] = versions.size === 1 && !isFolder ? versions : [];
  const hidden = [...(isShown("current") ? [] : ["current"]), ...(stopped === 0 || all ? [] : [`${stopped} stopped`])];
  const lines = [
    total === 0
      ? `No consumer reports ${path}.`
      : `${current} of ${total} ${total === 1 ? "consumer has" : "consumers have"} the current version${version ? ` (${version})` : ""}.`,
    ...(silent === 0 ? [] : ["A silent consumer may still use its old version. If it is gone for good, use -forget."]),
    ...(hidden.length === 0 ? [] : [`-all also lists the ${hidden.join(" and the ")} ones.`]),
  ];
  return (
    (rows.length === 0 ? "" : `${clean(header, sorted(rows))}\n`) +
    lines.map((line) => withoutControls(line)).join("\n")
  );
}

export function readersText(found: Readers | undefined): string {
  if (found === undefined) return "Readers that do not report were not searched for.";
  const { readers, complete, gaps, since = "" } = found;
  const lines = gaps.map(({ node, message }) => `Readers may be missing: ${node === "" ? "" : `${node}: `}${message}.`);
  const rest = lines.map((line) => withoutControls(line));
  if (readers.length === 0) return complete ? `No other client has read it since ${seconds(since)}.` : rest.join("\n");
  const rows = readers.map(({ path, client, role, token, address, version, last_read: time }) => [
    path,
    client,
    role || `token ${token}`,
    address || "-",
    version === 0 ? "-" : String(version),
    seconds(time),
  ]);
  const title = `These clients have read it since ${seconds(since)} and do not report, so they may use any version:`;
  return ["", title, "", clean(["Secret", "Client", "Role", "Address", "Version", "Last read"], rows), ...rest].join(
    "\n",
  );
}

function sorted(rows: readonly string[][]): readonly string[][] {
  return rows.toSorted((a, b) => (a.join("\n") < b.join("\n") ? -1 : 1));
}

function clean(header: readonly string[], rows: readonly string[][]): string {
  return table(
    header,
    rows.map((row) => row.map((cell) => withoutControls(cell))),
  );
}

function seconds(time: string): string {
  return time.replace(/\.\d{1,9}Z$/, "Z");
}
