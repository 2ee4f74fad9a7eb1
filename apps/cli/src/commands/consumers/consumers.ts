import { parseDurationMs } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { fullPath } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, printDone } from "../../output/output.ts";
import { ProgressBar } from "../../output/progress-bar.ts";
import { exitCodeOf } from "../../output/verdict.ts";
import { pause } from "../../wait.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import {
  type Advice,
  CURRENT_SHOWN,
  consumersText,
  type Listing,
  type Readers,
  readerCountsText,
  readersText,
  reasonsText,
  verdictText,
} from "./consumers-text.ts";

const POLL_MS = 500;
/** These gaps in a search may close while the command waits. */
const PASSING_GAPS: ReadonlySet<string> = new Set(["unreachable", "sealed", "failed"]);
/** A large listing is asked for less often, so that waiting takes a small part of a worker's time. */
const REST_FACTOR = 4;
/** The parts of the API's paths that lie between a mount and a name, by the type of the mount. */
const SECTIONS: Readonly<Record<string, RegExp>> = {
  database: /^static-(?:creds|roles)(?:\/|$)/,
  ldap: /^static-(?:cred|role)(?:\/|$)/,
  openldap: /^static-(?:cred|role)(?:\/|$)/,
};

export const consumers: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists the consumers of a KV secret, a folder or a static role, and the version that each has delivered. The agent, \`run\`, the Kubernetes parts and the client library report it. Clients that have read the secret without reporting are counted, and listed if the token may search the audit trail.

-wait succeeds once no known consumer is behind: none has an old version, lacks a secret of its folder or has failed in a rollout, no follower is behind, no other client has last read an old version, and the search for those was complete. That does not prove that the old value is out of use, so keep it valid for an overlap.

Exit codes with -wait: 0 for success, 3 with the reasons at the timeout or if waiting cannot help, 1 and 2 for errors.

  strongroom consumers secret/app
  strongroom consumers -wait database/static-creds/app
  strongroom consumers -forget=web-3 secret/app
  strongroom consumers -forget=auth/approle/role/shop secret/app`,
  flags: {
    ...FORMAT_FLAG,
    wait: { kind: "switch", help: "Wait until no known consumer is behind." },
    "accept-readers": {
      kind: "switch",
      help: "With -wait, accept readers that do not report, and gaps in the search for them.",
    },
    timeout: { kind: "string", value: "DURATION", help: "The longest wait (default 10m); 0 for no limit." },
    all: { kind: "switch", help: "List all consumers, also many current ones and those that have stopped." },
    since: { kind: "string", value: "TIME", help: "Search for readers since then (default 24h); 0 for no search." },
    forget: {
      kind: "string",
      value: "NAME",
      help: "Forget a consumer that is gone for good (HOST or HOST/INSTANCE), or the old reads of a role or a token ID.",
    },
    "forget-silent": { kind: "switch", help: "Mark all consumers that have not reported for 30 minutes as stopped." },
  },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional: [given = ""] }) {
    const { timeout = "10m", since = "24h", all } = flags;
    const limitMs = parseDurationMs(timeout);
    if (limitMs === undefined || limitMs < 0) throw new LocalError("-timeout must be a duration, such as 10m.");
    if (flags.timeout !== undefined && !flags.wait) throw new LocalError("-timeout needs -wait.");
    if (flags["accept-readers"] && !flags.wait) throw new LocalError("-accept-readers needs -wait.");
    const forgets = flags.forget !== undefined || flags["forget-silent"];
    if (forgets && flags.wait) throw new LocalError("-forget and -wait exclude each other.");
    const api = connect();
    const path = await consumedPath(api, given);
    const meant = { name: flags.forget, isSilent: flags["forget-silent"], since };
    if (forgets) return printDone(context, format, await forget(api, path, meant));
    const acceptsReaders = flags["accept-readers"];
    const ask: Ask = ({ searches }) =>
      list(api, path, {
        ...(format === "table" && !all && { limit: String(CURRENT_SHOWN) }),
        ...(searches && since !== "0" && { since }),
        ...(acceptsReaders && { accept_readers: "true" }),
      });
    const timeoutMs = limitMs || Number.POSITIVE_INFINITY;
    const body = await (flags.wait ? waitForAll(context, ask, { timeoutMs, acceptsReaders }) : ask({ searches: true }));
    const listing = body.data as unknown as Listing;
    const { verdict } = listing;
    if (format === "table" && !Object.values(listing.counts).some(Boolean)) await warnOfFolder(api, path);
    const unreported = since === "0" ? undefined : await readersOf(api, listing, { path, since });
    const countedSince = acceptsReaders ? undefined : listing.readers?.since;
    const text = (): string => {
      const isDenied = unreported?.gaps.some(({ kind }) => kind === "denied") === true;
      return [
        consumersText(path, listing, { all }),
        isDenied && listing.readers ? readerCountsText(listing.readers) : readersText(unreported),
        ...(flags.wait ? ["", verdictText(verdict, adviceAbout(listing, acceptsReaders), countedSince)] : []),
        "",
      ].join("\n");
    };
    await print(context, format, {
      body: { ...body, data: { ...body.data, unreported: unreported ?? null } },
      table: text,
    });
    return flags.wait ? exitCodeOf(verdict) : EXIT.ok;
  },
});

function adviceAbout({ consumers: listed, counts, readers, hidden }: Listing, acceptsReaders: boolean): Advice {
  const isOpen = readers === null || readers.old + readers.gaps.length > 0;
  const { old = 0, current = 0 } = readers ?? {};
  const keeping = listed.filter(({ gap }) => gap === "keeps").length;
  const hasConsumer = counts.current + counts.outdated + counts.silent + hidden > 0;
  return {
    mayRestart: counts.outdated + counts.silent > keeping,
    mayRestore: keeping > 0,
    mayResume: listed.some(({ turn }) => turn === "failed" || turn === "overdue"),
    isUnused: !hasConsumer && old + current === 0,
    mayForget: hasConsumer ? !acceptsReaders && old > 0 : old + current > 0,
    mayAccept: !acceptsReaders && isOpen && counts.current + hidden > 0 && counts.outdated + counts.silent === 0,
  };
}

/** Takes the paths that read a secret too, such as `secret/data/app` and `database/static-creds/app`. */
async function consumedPath(api: ServerApi, given: string): Promise<string> {
  const full = fullPath(given, undefined);
  const request = { method: "GET", path: `sys/internal/ui/mounts/${full}`, preflight: true } as const;
  const { path: mount, type, options } = (await api.call(request, [403, 404])).json?.data ?? {};
  if (typeof mount !== "string" || !full.startsWith(mount)) return full;
  const name = full.slice(mount.length);
  const isVersioned = type === "kv" && (options as { readonly version?: string } | null)?.version === "2";
  if (!isVersioned) return mount + name.replace(SECTIONS[String(type)] ?? "", "");
  if (!name.startsWith("data/")) return full;
  // The mount may have a folder with that name.
  const { data } = await list(api, full, { limit: "0" });
  return Object.values((data as unknown as Listing).counts).some(Boolean) ? full : mount + name.slice("data/".length);
}

/** A name that is both a secret and a folder stands for the secret, so an empty answer would hide the folder's consumers. */
async function warnOfFolder(api: ServerApi, path: string): Promise<void> {
  if (path.endsWith("/")) return;
  const request = { method: "GET", path: `sys/consumers/${path}/`, query: { limit: "0" }, preflight: true } as const;
  const counts = (await api.call(request, [400, 403, 404])).json?.data?.["counts"] ?? {};
  if (Object.values(counts).some(Boolean)) api.warn(`The folder ${path}/ has consumers. This is about the secret.`);
}

async function list(api: ServerApi, path: string, query: Readonly<Record<string, string>>) {
  const { json, status } = await api.call({ method: "GET", path: `sys/consumers/${path}`, query });
  if (json?.data?.["counts"] !== undefined) return json;
  throw new RemoteError("The response is not a list of consumers. Is this the address of a node?", status);
}

type Ask = (options: { readonly searches: boolean }) => ReturnType<typeof list>;

/** Returns the answer that has ended the wait. While reports speak against it, no search for readers is needed. */
async function waitForAll(
  { terminal }: Context,
  ask: Ask,
  { timeoutMs, acceptsReaders }: { readonly timeoutMs: number; readonly acceptsReaders: boolean },
): ReturnType<Ask> {
  const endMs = nodeClock.monotonicMs() + timeoutMs;
  let bar: ProgressBar | undefined;
  let announced = "";
  try {
    for (let searches = true; ; ) {
      const startMs = nodeClock.monotonicMs();
      const body = await ask({ searches });
      const listing = body.data as unknown as Listing;
      const { current, outdated, silent } = listing.counts;
      const { verdict } = listing;
      const { answer } = verdict;
      const nowMs = nodeClock.monotonicMs();
      const mayClose = answer === "unknown" && mayPass(listing, acceptsReaders);
      const isOver = nowMs >= endMs || (answer !== "no" && !mayClose);
      if (isOver && searches) return body;
      // The bar is full by now, and does not show what is left.
      const isFull = searches && outdated + silent === 0 && verdict.answer !== "yes";
      const advice = adviceAbout(listing, acceptsReaders);
      const text = isFull ? `${reasonsText("Still waiting:", verdict.reasons, advice)}\n` : announced;
      if (text !== announced) {
        bar?.end();
        terminal.error(text);
        announced = text;
      }
      searches = isOver || outdated + silent === 0;
      if (isOver) continue;
      // Consumers come and go, so each count gets a bar of its own.
      bar = new ProgressBar(terminal, "Current consumers", current + outdated + silent);
      bar.add(current);
      await pause(Math.min(endMs - nowMs, Math.max(POLL_MS, REST_FACTOR * (nowMs - startMs))));
    }
  } finally {
    bar?.end();
  }
}

/** True if a doubt may end while the command waits. */
function mayPass({ readers }: Listing, acceptsReaders: boolean): boolean {
  return (
    readers != null && ((readers.old > 0 && !acceptsReaders) || readers.gaps.some((kind) => PASSING_GAPS.has(kind)))
  );
}

/** Asks for the names of the readers that the listing has counted. A token that may not search the audit trail gets a gap. */
async function readersOf(
  api: ServerApi,
  { readers: counted }: Listing,
  { path, since }: { readonly path: string; readonly since: string },
): Promise<Readers> {
  if (counted && counted.old + counted.current + counted.gaps.length === 0)
    return { readers: [], since: counted.since, complete: true, gaps: [] };
  const { status, json } = await api.call(
    { method: "GET", path: "sys/unreported-readers", query: { path, since } },
    [403, 404],
  );
  if (status < 400) return json?.data as unknown as Readers;
  const message = "the search needs read and sudo on sys/audit-tail";
  return { readers: [], complete: false, gaps: [{ node: "", kind: "denied", message }] };
}

async function forget(
  api: ServerApi,
  path: string,
  { name, isSilent, since }: { readonly name: string | undefined; readonly isSilent: boolean; readonly since: string },
): Promise<string> {
  const query = {
    ...(name !== undefined && { consumer: name }),
    ...(isSilent ? { silent: "true" } : since !== "0" && { since }),
  };
  let [reports, old, current] = [0, 0, 0];
  for (let remaining = 1; remaining > 0; ) {
    const { json } = await api.call({ method: "DELETE", path: `sys/consumers/${path}`, query });
    const count = (member: string): number => Number(json?.data?.[member] ?? 0);
    reports += count("forgotten");
    old += count("old_readers");
    [current, remaining] = [count("current_readers"), count("remaining")];
  }
  const hasReaders = old + current > 0;
  if (reports === 0 && !hasReaders && !isSilent)
    throw new RemoteError(`No consumer or reader of ${path} is named ${JSON.stringify(name)}.`, 404);
  return [
    (reports > 0 || !hasReaders) &&
      `Marked ${reports} ${reports === 1 ? "report" : "reports"} as stopped. A consumer that reports again is listed again.`,
    hasReaders &&
      `Forgot ${old} ${old === 1 ? "reader" : "readers"} of an old version. Reads of the current version still count.`,
  ]
    .filter(Boolean)
    .join("\n");
}
