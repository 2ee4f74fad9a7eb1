/** The tables and sentences of `consumers`. */
import type { Verdict } from "@strongroom/runtime";
import { escapedTable } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

type State = "outdated" | "silent" | "current" | "stopped";

const GAPS = { lacks: "lacks this secret", keeps: "keeps a removed value" } as const;

export interface Listing {
  readonly consumers: readonly Readonly<
    Record<"path" | "host" | "instance" | "identity" | "version" | "current_version" | "last_report", string> & {
      state: State;
      expired: boolean;
      process?: string;
      turn?: string;
      gap?: keyof typeof GAPS;
      /** Empty if the token may not know it. */
      former_path?: string;
    }
  >[];
  readonly counts: Readonly<Record<State, number>>;
  readonly complete: boolean;
  /** The number of consumers of followers that the token may not list. */
  readonly hidden: number;
  /** Null without a search. */
  readonly readers: ReaderCounts | null;
  readonly verdict: Verdict;
}

interface ReaderCounts {
  readonly since: string;
  readonly old: number;
  readonly current: number;
  readonly gaps: readonly string[];
}

interface Reader extends Readonly<Record<"path" | "client" | "role" | "token" | "address" | "last_read", string>> {
  readonly version: number;
  readonly old?: boolean;
  readonly consumer?: string;
  readonly tokens?: number;
  readonly token_ended?: boolean;
}

export interface Readers {
  readonly readers: readonly Reader[];
  readonly since?: string;
  readonly complete: boolean;
  readonly gaps: readonly Readonly<Record<"node" | "kind" | "message", string>>[];
}

/** More current consumers than this would push the others off the screen. */
export const CURRENT_SHOWN = 50;

export interface Advice {
  /** True if a consumer has an old version. */
  readonly mayRestart: boolean;
  /** True if a consumer keeps a value that a restart would take from it. */
  readonly mayRestore: boolean;
  /** True if a consumer's turn has stopped a rollout. */
  readonly mayResume: boolean;
  /** True if no client is known at all, as after a typing error. */
  readonly isUnused: boolean;
  /** True if naming a reader can help. */
  readonly mayForget: boolean;
  /** True if only readers and gaps are in the way. */
  readonly mayAccept: boolean;
}

/** `since` is the start of the period whose readers the verdict has counted, if it has counted any. */
export function verdictText(verdict: Verdict, advice: Advice, since: string | undefined): string {
  const unseen = `programs without a report${since ? ` that last read it before ${seconds(since)}` : ""}`;
  if (verdict.answer === "yes")
    return `No known consumer is behind.\nNot checked: whether programs use what was delivered, and ${unseen}.`;
  const title = verdict.answer === "no" ? "Some are behind:" : "Some may be behind:";
  return reasonsText(title, verdict.reasons, advice);
}

export function reasonsText(title: string, reasons: readonly string[], advice: Advice): string {
  const { mayRestart, mayRestore, mayResume, isUnused, mayForget, mayAccept } = advice;
  const remedies = [
    ...(mayRestart
      ? ["Restart the consumers that have an old version. If one is gone for good, say so with -forget=HOST."]
      : []),
    ...(mayRestore ? ["Put the removed values back. If the consumers no longer need them, restart those."] : []),
    ...(mayResume ? ["A rollout has stopped. `strongroom rollout status` says why; then undo or resume it."] : []),
    ...(isUnused
      ? ["Check the path. If its programs read it only at their start, search further back with -since."]
      : []),
    ...(mayForget ? ["Once a reader has restarted or ended, say so with -forget=ROLE or -forget=TOKEN."] : []),
    ...(mayAccept ? ["If the readers that do not report cannot matter, add -accept-readers."] : []),
  ];
  return [title, ...reasons.map((reason) => `- ${withoutControls(reason)}`), ...remedies].join("\n");
}

/** Describes the readers to a token that may not list them. */
export function readerCountsText({ since, old, current }: ReaderCounts): string {
  const clients = old + current === 1 ? "1 other client has" : `${old + current} other clients have`;
  const names = "Their names, and the gaps of the search, need read and sudo on sys/audit-tail.";
  return `${clients} been found to read it since ${seconds(since)}, ${old} of them an old version. ${names}`;
}

export function consumersText(path: string, listing: Listing, { all }: { readonly all: boolean }): string {
  const { current, outdated, silent, stopped } = listing.counts;
  const isShown = (state: State): boolean =>
    all || (state === "current" ? current <= CURRENT_SHOWN : state !== "stopped");
  const shown = listing.consumers.filter(({ state, turn }) => isShown(state) || turn);
  const nameOf = ({ host, instance }: (typeof shown)[number]): string => `${host}/${instance}`;
  const shared = new Set(listing.consumers.filter(({ process = "1" }) => process !== "1").map(nameOf));
  const isFolder = shown.some((each) => each.path !== path);
  const rows = shown.map((each) => [
    ...(isFolder ? [each.path] : []),
    nameOf(each) + (shared.has(nameOf(each)) ? `#${each.process}` : ""),
    each.identity,
    each.version || "-",
    [
      each.state,
      each.state === "current" && each.expired && "silent",
      each.gap && GAPS[each.gap],
      each.turn && `turn ${each.turn}`,
      each.former_path !== undefined && `still uses ${each.former_path || "a former path"}`,
    ]
      .filter(Boolean)
      .join(", "),
    seconds(each.last_report),
  ]);
  const header = [...(isFolder ? ["Secret"] : []), "Consumer", "Identity", "Version", "State", "Last report"];
  const total = current + outdated + silent;
  const versions = new Set(listing.consumers.map((each) => each.current_version));
  const [version] = versions.size === 1 && !isFolder ? versions : [];
  const hidden = [
    ...(isShown("current") ? [] : ["current ones"]),
    ...(stopped === 0 || all ? [] : [stopped === 1 ? "stopped one" : `${stopped} stopped ones`]),
  ];
  const lines = [
    total === 0
      ? `No consumer reports ${path}.`
      : `${current} of ${total} ${total === 1 ? "consumer has" : "consumers have"} the current version${version ? ` (${version})` : ""}.`,
    ...(listing.hidden ? [`Its followers have ${listing.hidden} more, which this token may not list.`] : []),
    ...(silent === 0 ? [] : ["A silent consumer may still use its old version. If it is gone for good, use -forget."]),
    ...(hidden.length === 0 ? [] : [`-all also lists the ${hidden.join(" and the ")}.`]),
  ];
  return (rows.length === 0 ? "" : `${escapedTable(header, sorted(rows))}\n`) + lines.map(withoutControls).join("\n");
}

export function readersText(found: Readers | undefined): string {
  if (found === undefined) return "Readers that do not report were not searched for.";
  const { readers, complete, gaps, since = "" } = found;
  const lines = gaps.map(({ node, message }) => `Readers may be missing: ${node === "" ? "" : `${node}: `}${message}.`);
  const rest = lines.map(withoutControls);
  if (readers.length === 0) return complete ? `No other client has read it since ${seconds(since)}.` : rest.join("\n");
  const rows = readers.map(({ path, client, consumer, role, address, version, old, last_read: time, ...tokens }) => [
    path,
    consumer || client,
    role || "-",
    tokensText(tokens),
    address || "-",
    version === 0 ? (old === undefined ? "-" : old ? "old" : "current") : String(version),
    seconds(time),
  ]);
  const title = `These clients have read it since ${seconds(since)} and do not report, so they may use any version:`;
  const header = ["Secret", "Client", "Role", "Token", "Address", "Version", "Last read"];
  return ["", title, "", escapedTable(header, rows), ...rest].join("\n");
}

function tokensText({ token, tokens = 1, token_ended: hasEnded }: Partial<Reader>): string {
  return `${token || "-"}${tokens > 1 ? ` and ${tokens - 1} more` : ""}${hasEnded ? ", ended" : ""}`;
}

function sorted(rows: readonly string[][]): readonly string[][] {
  return rows.toSorted((a, b) => (a.join("\n") < b.join("\n") ? -1 : 1));
}

export function seconds(time: string): string {
  return time.replace(/\.\d{1,9}Z$/, "Z");
}
