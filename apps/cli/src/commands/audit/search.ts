import {
  describeGap,
  EVERY_REQUEST,
  type FoundRequest,
  parseSearchQuery,
  positionOf,
  type SearchGap,
  type SearchPage,
  type SearchQuery,
  searchFiles,
  underOwnName,
} from "@strongroom/audit";
import { asError, utf8, verdictOf } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { readPath } from "@strongroom/runtime/typed-path";
import { LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { SECTIONS, SecretNames } from "../../http/secret-names.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Terminal } from "../../input/terminal.ts";
import { FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { escapedFor } from "../../output/json-text.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { exitCodeOf } from "../../output/verdict.ts";
import { whileWaiting } from "../../output/waiting-line.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { gapWarning, queryOf } from "./records.ts";
import { relatedLine, SEARCH_PRINTERS, type SearchEnd, type SearchPrinter } from "./search-output.ts";

/** Returns the page after a position, with at most `limit` requests. `isUnknown`: nothing has the client's name. */
type Source = (
  after: string,
  limit: number,
) => Promise<SearchPage & Pick<SearchEnd, "related"> & { readonly isUnknown: boolean }>;

const SERVER_PAGE = 10_000;
/** Larger, because each page reads all files again. */
const FILES_PAGE = 200_000;
const FOLLOWED: SearchGap = {
  node: "",
  kind: "untraced",
  message: "other secrets follow a secret at this path, and only a server finds their readers",
};

export const auditSearch: Command = defineApiCommand({
  usage: "[options] [FILE|DIRECTORY…]",
  description: `Lists the requests that the whole cluster has recorded, the oldest first. Watches, copies, exports, unwraps and reads of a secret's followers count as reads of the secret. The search follows moves and copies. A client includes the tokens that it has created. The token needs read and sudo on sys/audit-tail. In a namespace it finds only the requests to that namespace and those below it.

With files or directories it needs no server: it searches what a file device wrote, also rotated and gzipped, in any order. Only a server knows the followers, moves and copies of a secret.

Exit codes: 0 if all records of the period were searched, 3 if a node did not answer or records are missing, 1 and 2 for errors, such as an unknown or ambiguous client.

  strongroom audit search -path=secret/app/db -since=24h
  strongroom audit search -client=ldap-ann -operation=read -format=csv
  strongroom audit search -source=10.1.0.0/16 -errors /var/log/strongroom`,
  flags: {
    format: {
      ...FORMAT_FLAG.format,
      values: [...SEARCH_PRINTERS.keys()],
      help: "Output format: table, json or csv.",
    },
    path: {
      kind: "string",
      value: "PATH",
      help: "A secret, a folder or a path of the API, with all below it. + is one segment, and * the rest.",
    },
    client: {
      kind: "string",
      value: "NAME",
      help: "A person, role or token, by any name that this command or who-can prints.",
    },
    source: { kind: "list", value: "ADDRESS", help: "The client's address or network. Can be repeated." },
    operation: { kind: "list", value: "OPERATION", help: "An operation, such as read. Can be repeated." },
    "request-id": { kind: "string", value: "ID", help: "The id of a request, as in an error response." },
    errors: { kind: "switch", help: "List only requests that failed or were denied." },
    "who-knows": {
      kind: "switch",
      help: "List the reads and the writes of values, also those of related copies and promotions.",
    },
    since: {
      kind: "string",
      value: "TIME",
      help: "Start of the period, such as 24h, 2026-01-02 or 2026-01-02T15:04Z.",
    },
    until: { kind: "string", value: "TIME", help: "End of the period, in the same forms." },
    limit: { kind: "integer", value: "N", help: "Stop after the oldest N requests (default: list all)." },
  },
  positional: { min: 0, max: 10_000 },
  paths: { "-path": "pattern" },
  async run(context, { flags, positional, readConnection }) {
    const format = flags.format?.toLowerCase() === "csv" ? "csv" : formatFrom(context, flags.format);
    const printer = SEARCH_PRINTERS.get(format);
    if (printer === undefined) throw new LocalError(`A search cannot be printed as ${format}: use table, json or csv.`);
    const { path = "", client = "", errors, since = "", until = "", limit = Number.POSITIVE_INFINITY } = flags;
    if (limit < 1) throw new LocalError("The flag -limit takes a number of at least 1.");
    const listed = (values: readonly string[] = []): string[] => values.flatMap((value) => value.split(","));
    const lists = { addresses: listed(flags.source), operations: listed(flags.operation) };
    const withWrites = flags["who-knows"];
    if (withWrites && positional.length > 0) throw new LocalError("The flag -who-knows needs a server, and no files.");
    const query = {
      path,
      withWrites,
      client,
      ...lists,
      requestId: flags["request-id"] ?? "",
      errors,
      since,
      until,
      after: "",
      limit,
    };
    const source =
      positional.length > 0
        ? fileSource(context.terminal, positional, query)
        : serverSource(readConnection(), query, format === "table");
    const {
      isEmpty,
      gaps,
      verdict,
      isUnknown,
      related = [],
    } = await printPages(context.terminal, printer, source, limit);
    for (const each of related) context.terminal.error(relatedLine(each));
    for (const gap of gaps) context.terminal.error(gapWarning(gap));
    if (isUnknown) throw unknownClient(client, positional.length > 0);
    if (isEmpty) {
      const among = verdict.answer === "yes" ? "" : " among those that were searched";
      context.terminal.error(`No request matches${among}. ${withoutControls(searchedText(query))}\n`);
    }
    return exitCodeOf(verdict);
  },
});

function searchedText({ path, client, operations, since, until }: SearchQuery): string {
  const conditions = [
    readPath(path).description,
    operations.length > 0 && `operation ${operations.join(" or ")}`,
    client && `client ${client}`,
    since && `since ${since}`,
    until && `until ${until}`,
  ];
  return `Searched: ${conditions.filter(Boolean).join(", ")}.`;
}

function unknownClient(name: string, inFiles: boolean): Error {
  const unknown = `The client ${withoutControls(JSON.stringify(name))} is unknown`;
  return inFiles
    ? new LocalError(
        `${unknown}: no record has this name. Only a server knows the names of entities and the HMACs of accessors.`,
      )
    : new RemoteError(`${unknown}: no entity, login, role, token or searched record has this name.`, 200);
}

async function printPages(
  terminal: Terminal,
  printer: SearchPrinter,
  source: Source,
  limit: number,
): Promise<SearchEnd & { readonly isUnknown: boolean }> {
  const named = new Map<string, SearchGap>();
  const write = (text: string) => terminal.outBytes(utf8(printer.isJson ? escapedFor(terminal, text) : text));
  let [count, after, more] = [0, "", true];
  let found: Pick<SearchEnd, "related"> = {};
  const result = (): SearchEnd => {
    const gaps = [...named.values()];
    return { ...found, isEmpty: count === 0, more, gaps, verdict: verdictOf({ doubts: gaps.map(describeGap) }) };
  };
  while (more && count < limit) {
    const page = await source(after, limit - count);
    for (const gap of page.gaps) named.set(gapWarning(gap), gap);
    if (page.related) found = { related: page.related };
    if (page.isUnknown) return { ...result(), isUnknown: true };
    const last = page.requests.at(-1);
    more = page.more && last !== undefined;
    if (last === undefined) break;
    await write(printer.page(page.requests, count === 0));
    count += page.requests.length;
    after = positionOf(last);
  }
  await write(printer.end(result()));
  if (more) terminal.error(`More requests match than -limit=${limit} shows.\n`);
  return { ...result(), isUnknown: false };
}

function serverSource(
  connection: Connection,
  {
    addresses,
    requestId,
    withWrites,
    ...query
  }: Omit<SearchQuery, "tenant" | "names" | "only" | "alsoAt" | "alsoRead" | "otherNames">,
  isTable: boolean,
): Source {
  const [api, names] = [new ServerApi(connection), new SecretNames(connection)];
  // The first page fixes the end of the period, or the search of a busy cluster would never end.
  let { since, until } = query;
  return async (after, wanted) => {
    const limit = Math.min(wanted, SERVER_PAGE);
    const parameters = queryOf({
      ...query,
      address: addresses,
      request_id: requestId,
      who_knows: withWrites,
      since,
      until,
      after,
      limit,
    });
    const { json } = await api.call({ method: "GET", path: "sys/audit-search", query: parameters });
    const page = (json?.data ?? {}) as Partial<
      SearchPage & SearchEnd & { next: string; until: string; client_kind: string }
    >;
    if (!Array.isArray(page.requests) || !Array.isArray(page.gaps))
      throw new RemoteError("The response is not the result of a search. Is this the address of a node?", 200);
    [since, until] = ["", page.until ?? until];
    const requests = await Promise.all(
      page.requests.map(async (found: FoundRequest) => ({
        ...found,
        ...(isTable && { via: await names.of(found.via) }),
        ...(isTable && found.recorded_path && { recorded_path: await names.of(found.recorded_path) }),
      })),
    );
    const { gaps, related } = page;
    return {
      requests,
      gaps,
      ...(related && { related }),
      more: page.next !== "",
      isUnknown: page.client_kind === "unknown",
    };
  };
}

function fileSource(terminal: Terminal, paths: readonly string[], given: SearchQuery): Source {
  const nowMs = nodeClock.wallMs();
  const search: Source = async (after, wanted) => {
    try {
      const query = parseSearchQuery({ ...given, after, limit: Math.min(wanted, FILES_PAGE) }, nowMs);
      const { covers } = readPath(query.path);
      const alsoAt = [...covers.slice(1), ...covers.flatMap((path) => readingsOf({ ...query, path }))];
      const found = await searchFiles(paths, { ...query, alsoAt });
      const page = { ...found, requests: found.requests.map(underOwnName) };
      const gaps = given.path !== "" && page.requests.some(isReadByReference) ? [...page.gaps, FOLLOWED] : page.gaps;
      if (given.client === "" || page.requests.length > 0) return { ...page, gaps, isUnknown: false };
      const { requests } = await searchFiles(paths, { ...EVERY_REQUEST, client: given.client });
      return { ...page, isUnknown: requests.length === 0 };
    } catch (cause) {
      throw new LocalError(`Cannot search the files: ${asError(cause).message}.`, { cause });
    }
  };
  return (after, wanted) => whileWaiting(terminal, "Searching", search(after, wanted));
}

function isReadByReference({ operation, client, via }: FoundRequest): boolean {
  return operation === "read" && (client === "reference" || via.includes("/references/"));
}

/** Returns the paths of the secret that the query may mean. Without a server, any slash may end its mount. */
function readingsOf({ path, operations }: SearchQuery): readonly string[] {
  if (/^(?:sys|auth|identity)\//.test(path)) return [];
  const sections = operations.join() === "read" ? ["data/"] : SECTIONS;
  // In secret/data/app the mount has ended, but secret/shop/data/app may be a name.
  const [mount = ""] = path.split(/\*|(?<=\/)data\//);
  return [...mount.matchAll(/\//g)].flatMap(({ index }) =>
    sections.map((section) => path.slice(0, index + 1) + section + path.slice(index + 1).replace(/^data\//, "")),
  );
}
