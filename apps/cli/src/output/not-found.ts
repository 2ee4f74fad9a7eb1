/** Errors for paths without data. */

import { EXIT, RemoteError } from "../errors.ts";
import { holdsSecrets, type KvPath, nameOf } from "../http/kv-path.ts";
import { type ApiBody, type ApiResponse, type ServerApi, withWarnings } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";
import type { Format } from "./format.ts";

/**
 * Includes the server's warnings: for a path that does not exist in a versioned KV engine, they name the right command. Also
 * includes its advice for a path that only Vault has.
 */
export function notFound(path: string, response: ApiResponse): RemoteError {
  const text = [`No value found at ${path}`, ...adviceIn(response)].join("\n\n");
  return new RemoteError(withWarnings(text, response.json), 404);
}

/** Works like `notFound` for a KV secret, and says so if a folder has its name. */
export async function secretNotFound(api: ServerApi, target: KvPath, response: ApiResponse): Promise<RemoteError> {
  const error = notFound(nameOf(target), response);
  if (target.isCounted || !(await holdsSecrets(api, target))) return error;
  const folder = nameOf(target).replace(/\/?$/, "/");
  return new RemoteError(
    `${error.message}\nIt is a folder. See its secrets with: strongroom kv list ${folder}\nOr their values with: strongroom kv get -format=env ${folder}`,
    404,
  );
}

/** Reads `path`. Throws `notFound` for `name` if nothing is there. */
export async function readExisting(api: ServerApi, path: string, name: string = path): Promise<ApiBody> {
  const response = await api.call({ method: "GET", path }, [404]);
  if (response.status === 404) throw notFound(name, response);
  return response.json ?? {};
}

/**
 * Prints an empty document in the formats for programs, so that pipelines continue, and throws in the others. Returns
 * the exit code.
 */
export function listNotFound(context: Context, format: Format, path: string, response: ApiResponse): number {
  if (format !== "json" && format !== "yaml") throw notFound(path, response);
  context.terminal.out("{}\n");
  for (const advice of adviceIn(response)) context.terminal.error(`${advice}\n`);
  return EXIT.remote;
}

function adviceIn({ refusal }: ApiResponse): readonly string[] {
  if (refusal?.subcode !== "lacking_feature") return [];
  // The beginning of the message only repeats that the path is unknown.
  return refusal.errors.map((error) => /Strongroom lacks .*/.exec(error)?.[0] ?? error);
}
