/** Prints the line that undoes a deletion. It goes to standard error, because scripts read Vault's standard output. */
import { shellWord, type TrashEntry } from "@strongroom/workflows/trash";
import { EXIT, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { type ApiRequest, type ApiResponse, ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import type { Format } from "../../output/format.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { linesOf } from "./shared-folder.ts";

/** The response of `sys/trash/entries/PATH`. */
export interface EntriesOfPath {
  readonly entries: readonly TrashEntry[];
  /** The child namespace with which the path begins, or empty. */
  readonly namespace: string;
  readonly purge_time?: string;
}

export const UNDO_HELP =
  "The trash keeps what is deleted, by default for seven days. The command prints the day of the purge, and the line that undoes the deletion.";

/** Deletes a path, and prints `done` and the line that undoes it. */
export async function deleteWithUndo(
  context: Context,
  connection: Connection,
  { format, done, ...request }: Pick<ApiRequest, "path" | "query"> & { readonly format: Format; readonly done: string },
): Promise<number> {
  const response = await new ServerApi(connection).call({ ...request, method: "DELETE" });
  printWarnings(context, response.json);
  printDone(context, format, done);
  await printUndo(context, connection, { path: request.path, response });
  return EXIT.ok;
}

/** Prints nothing for a deletion that has found nothing, or is final. The deletion has succeeded, so this never fails. */
export async function printUndo(
  { terminal }: Context,
  connection: Connection,
  { path, response: { requestId } }: { readonly path: string; readonly response: ApiResponse },
): Promise<void> {
  // A server without a trash names no deletion, and a question to it could take the last use of a token.
  if (requestId === undefined) return;
  const api = new ServerApi({ ...connection, retries: 0 });
  const request = { method: "GET", path: `sys/trash/entries/${path}`, query: { request_id: requestId } } as const;
  try {
    const { json } = await api.call({ ...request, preflight: true });
    const { entries: [entry] = [], namespace = "", purge_time: end } = (json?.data ?? {}) as Partial<EntriesOfPath>;
    if (end === undefined) return;
    const undo =
      entry === undefined
        ? `This token may not restore it. One that may create it can: ${commandLine(connection, ["trash", "restore", path])}`
        : `To undo it: ${restoreLine(connection, namespace, entry)}`;
    terminal.error(linesOf([`The trash keeps it until ${minuteOf(end)}.`, undo]));
  } catch (error) {
    if (!(error instanceof RemoteError)) throw error;
    // The deletion may have ended this very token.
    const list = commandLine(connection, ["trash", "list"]);
    terminal.error(linesOf([`The trash could not be asked whether it keeps this. See: ${list}`]));
  }
}

/** The ID keeps the line right after a later deletion at the same path. */
export function restoreLine(connection: Connection, namespace: string, { path, id }: TrashEntry): string {
  return commandLine(connection, ["trash", "restore", namespace + path, `-id=${id}`]);
}

/** Returns a command for the connection's namespace, as a shell takes it. */
export function commandLine({ namespace }: Pick<Connection, "namespace">, words: readonly string[]): string {
  return ["strongroom", ...words, ...(namespace ? [`-namespace=${namespace}`] : [])].map(shellWord).join(" ");
}

/** Shortens a time of the server, such as to `2030-01-08 14:05 UTC`. */
export function minuteOf(time: string): string {
  return `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
}
