import { formatTailCursor, parseTailCursor, type SearchGap } from "@strongroom/audit";
import type { AuditRecord as StoredRecord } from "@strongroom/audit/auditor";
import { trimAround } from "@strongroom/runtime";
import { readPath } from "@strongroom/runtime/typed-path";
import { EXIT } from "../../errors.ts";
import { parseMessage, reconnectingLines, streamLines } from "../../http/live-stream.ts";
import { SecretNames } from "../../http/secret-names.ts";
import { type ApiRequest, ServerApi } from "../../http/server-api.ts";
import { printsJson, STREAM_FORMAT_FLAG, StreamOutput, withoutControls } from "../../output/stream-output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { gapWarning, queryOf } from "./records.ts";

type AuditRecord = StoredRecord & {
  readonly event?: string;
  readonly request?: { readonly namespace?: { readonly path?: string } };
};

type Message =
  | { readonly type: "record"; readonly node?: string; readonly record: AuditRecord }
  | ({ readonly type: "unavailable" } & SearchGap)
  | { readonly type: "available"; readonly node: string }
  | { readonly type: "bookmark"; readonly cursor: string }
  | { readonly type: "resync"; readonly reason: string };

/** The record is printed in its own bytes, which the hash chain covers. */
const BEFORE_RECORD = ',"record":';

export const auditTail: Command = defineApiCommand({
  description: `Prints the newest audit records of one node, or with -cluster of all nodes. With -follow it prints new ones as they are written, and continues where it stopped when the node restarts. The token needs read and sudo on sys/audit-tail. With -cluster the exit code is 3 if records are missing.

  strongroom audit tail -lines=50
  strongroom audit tail -cluster -follow -type=response -path=secret/ -errors
  strongroom audit tail -after=000001-9f2c41d0:120 -format=json`,
  flags: {
    ...STREAM_FORMAT_FLAG,
    follow: { kind: "switch", alias: "f", help: "Wait for new records." },
    cluster: { kind: "switch", help: "Show the records of all nodes." },
    lines: {
      kind: "integer",
      alias: "n",
      value: "N",
      help: "Earlier records to start with, at most 1000.",
      default: 10,
    },
    after: { kind: "list", value: "STREAM:SEQ", help: "Continue after this record. Repeat it for each stream." },
    path: {
      kind: "string",
      value: "PATH",
      help: "A secret, a folder or a path of the API, with all below it. + is one segment, and * the rest.",
    },
    type: { kind: "list", value: "TYPE", help: "Show only records of this type, such as response. Can be repeated." },
    operation: { kind: "list", value: "OPERATION", help: "Show only this operation, such as read. Can be repeated." },
    client: { kind: "string", value: "NAME", help: "Show only requests of this entity id or display name." },
    errors: { kind: "switch", help: "Show only records with an error." },
  },
  paths: { "-path": "pattern" },
  async run(context, { flags, readConnection }) {
    const json = printsJson(context, flags.format);
    const connection = readConnection();
    const output = new StreamOutput(context.terminal);
    const { follow, cluster, client, errors } = flags;
    const names = new SecretNames(connection);
    // For scripts, a path of the API stands only for itself.
    const path = json ? flags.path : await secretNameOf(names, flags.path);
    const position = new Position(cluster === true);
    const request = (): ApiRequest => {
      const selection = { path, types: flags.type, operations: flags.operation, client, errors };
      const query = queryOf({
        after: position.cursor ?? flags.after,
        last: flags.lines,
        follow,
        cluster,
        ...selection,
      });
      return { method: "GET", path: "sys/audit-tail", query };
    };
    const lines = follow
      ? reconnectingLines(connection, request, output.progress)
      : streamLines(new ServerApi(connection), request());
    const textOf = async (record: AuditRecord, node: string | undefined): Promise<string> => {
      const { path: recorded = "", namespace } = record.request ?? {};
      const isHere = trimAround(namespace?.path ?? "", "/") === trimAround(connection.namespace ?? "", "/");
      return [node, recordLine(record, isHere ? await names.of(recorded) : recorded)].filter(Boolean).join("  ");
    };
    let [isComplete, isEmpty] = [true, true];
    for await (const line of lines) {
      const message = parseMessage<Message>(line);
      if (message.type === "bookmark") position.bookmark(message.cursor);
      else if (message.type === "record") {
        if (!position.pass(message.record)) continue;
        isEmpty = false;
        await output.line(
          json
            ? line.slice(line.indexOf(BEFORE_RECORD) + BEFORE_RECORD.length, -1)
            : await textOf(message.record, message.node),
        );
      } else {
        context.terminal.error(noticeOf(message));
        isComplete = false;
      }
    }
    if (isEmpty && flags.path)
      context.terminal.error(`No record matches. Searched: ${withoutControls(readPath(flags.path).description)}.\n`);
    return isComplete || !cluster ? EXIT.ok : EXIT_INCOMPLETE;
  },
});

/** Replaces the path of a secret's values by the secret's name, for which the server selects all its routes. */
async function secretNameOf(names: SecretNames, path = ""): Promise<string> {
  const { mount = "", section, name = "" } = (path && (await names.split(path))) || {};
  if (section !== "data/" || name === "") return path;
  // The name of a secret may itself begin like a route.
  return (await names.split(mount + name))?.section === "" ? mount + name : path;
}

/** The place from which the command continues after it has lost its connection. */
class Position {
  readonly #isCluster: boolean;
  #bookmark: string | undefined;
  /** The last printed record of each stream. */
  #printed = new Map<string, number>();

  constructor(isCluster: boolean) {
    this.#isCluster = isCluster;
  }

  get cursor(): string | undefined {
    return this.#isCluster || this.#bookmark === undefined ? this.#bookmark : formatTailCursor(this.#printed);
  }

  bookmark(cursor: string): void {
    this.#bookmark = cursor;
    if (!this.#isCluster) this.#printed = new Map(parseTailCursor(cursor));
  }

  /** Returns false for a record that was printed before: a cluster continues at the last bookmark. */
  pass({ stream, seq }: AuditRecord): boolean {
    if (this.#isCluster && seq <= (this.#printed.get(stream) ?? 0)) return false;
    this.#printed.set(stream, seq);
    return true;
  }
}

function noticeOf(message: Exclude<Message, { readonly type: "record" | "bookmark" }>): string {
  if (message.type === "unavailable") return gapWarning(message);
  if (message.type === "available") return `Node ${message.node} answers again.\n`;
  return `WARNING! Records are missing: ${message.reason}.\n`;
}

function recordLine({ stream, seq, time, type, event, auth, request, error }: AuditRecord, name: string): string {
  const failure = error && `error: ${error.replace(/^1 error occurred:\s*\* /, "").trim()}`;
  const subject = [event, request?.remote_address, auth?.display_name, request?.operation, name, failure];
  return [`${stream}:${seq}`, new Date(time).toISOString(), type.padEnd(8), ...subject.filter(Boolean)].join("  ");
}
