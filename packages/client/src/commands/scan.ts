/** Lists all names below a path recursively, with LIST requests, which Vault serves too and most policies allow. */
import { trimEnd } from "@strongroom/runtime";
import type { Api, ApiBody, ApiResponse } from "./api.ts";

const REQUESTS_AT_ONCE = 8;
const EMPTY: ApiResponse = { status: 404, text: "", json: undefined };

/** `answer` is the response for the path itself; its status is 404 if nothing exists below it. */
export interface Scan {
  readonly answer: ApiResponse;
  readonly body: ApiBody;
  /** Folders that the token may not list, with `skipDenied`. */
  readonly denied: readonly string[];
}

/**
 * Returns the sorted names relative to `path`, without the folders. A folder that is deleted during the scan is
 * omitted.
 */
export async function scan(
  api: Api,
  path: string,
  range: {
    readonly after?: string | undefined;
    readonly limit?: number | undefined;
    readonly skipDenied?: true;
    readonly query?: Readonly<Record<string, string>>;
    /** Runs the request for each folder. If it returns undefined, the folder counts as empty. */
    readonly attempt?: (folder: string, list: () => Promise<ApiResponse>) => Promise<ApiResponse | undefined>;
  } = {},
): Promise<Scan> {
  const root = trimEnd(path, "/");
  const request = (folder: string): Promise<ApiResponse> =>
    api.call(
      { method: "LIST", path: folder === "" ? path : `${root}/${folder}`, query: range.query ?? {} },
      range.skipDenied ? [403, 404] : [404],
    );
  const { attempt = (_folder, run) => run() } = range;
  const list = async (folder: string): Promise<ApiResponse> => (await attempt(folder, () => request(folder))) ?? EMPTY;
  const answer = await list("");
  const names: string[] = [];
  const folders: string[] = [];
  const denied: string[] = [];
  const add = (folder: string, { json, status }: ApiResponse): void => {
    if (status === 403) denied.push(folder);
    for (const key of Array.isArray(json?.data?.["keys"]) ? json.data["keys"].map(String) : []) {
      (key.endsWith("/") ? folders : names).push(folder + key);
    }
  };
  add("", answer);
  while (folders.length > 0) {
    const next = folders.splice(0, REQUESTS_AT_ONCE);
    const answers = await Promise.all(next.map(list));
    for (const [i, folder] of next.entries()) add(folder, answers[i] ?? answer);
  }
  const { after, limit = 0 } = range;
  const keys = names.filter((name) => after === undefined || name > after).sort();
  return { answer, denied, body: { ...answer.json, data: { keys: limit > 0 ? keys.slice(0, limit) : keys } } };
}
