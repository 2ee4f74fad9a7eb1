/** Finds the writes of a client in the audit trail. */
import type { FoundRequest } from "@strongroom/audit";
import { parseTimeMs, type Verdict } from "@strongroom/runtime";
import { RemoteError } from "../../errors.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { recordedRouteOf } from "../../reconcile/recorded-route.ts";
import { reasonOf } from "./restore-text.ts";

export interface Period {
  readonly since: string;
  /** Empty for the time of the search. */
  readonly until: string;
}

export interface ClientWrites {
  /** The oldest first. */
  readonly writes: readonly FoundRequest[];
  /** The reasons for which `writes` may be incomplete. */
  readonly gaps: readonly string[];
  /** The searched period by the server's clock. Missing if the search was refused. */
  readonly period?: Period;
  /** Nothing has the client's name. */
  readonly isUnknown?: boolean;
}

interface Page {
  readonly requests: readonly FoundRequest[];
  readonly next: string;
  readonly until: string;
  readonly verdict: Verdict;
  readonly client_kind?: string;
}

const SEARCH = { operations: "create,update,patch,delete,recover", limit: "10000" };

/** Throws the server's refusal of the name or of the time. Any other refusal is a gap. */
export async function writesOf(server: ServerApi, client: string, period: Period): Promise<ClientWrites> {
  const pages: Page[] = [];
  let searched = period;
  try {
    do {
      const query = { ...SEARCH, ...searched, client, after: pages.at(-1)?.next ?? "" };
      const { json } = await server.call({ method: "GET", path: "sys/audit-search", query, preflight: true });
      const page = json?.data as unknown as Page;
      const sinceMs = parseTimeMs(searched.since, Date.parse(page.until)) ?? 0;
      searched = { since: new Date(sinceMs).toISOString(), until: page.until };
      pages.push(page);
    } while (pages.at(-1)?.next);
  } catch (error) {
    if (!(error instanceof RemoteError) || error.status === 0 || error.status === 400) throw error;
    const gap = error.status === 403 ? "this token needs read and sudo on sys/audit-tail" : reasonOf(error);
    return { writes: [], gaps: [gap] };
  }
  return {
    writes: pages.flatMap(({ requests }) => requests).filter(mayHaveChanged),
    gaps: [...new Set(pages.flatMap(({ verdict }) => (verdict.answer === "yes" ? [] : verdict.reasons)))],
    period: searched,
    isUnknown: pages[0]?.client_kind === "unknown",
  };
}

/** True for the deletion of the newest version of a KV secret. The version stays with its secret, and not in the trash. */
export function deletesVersion(request: FoundRequest): boolean {
  return request.operation === "delete" && routeOf(request)?.id === "kv:data/*path";
}

/** Logins, lookups, restores and the creation of a token, which Terraform does at each run, leave nothing to undo. */
function mayHaveChanged(request: FoundRequest): boolean {
  if (!["ok", "wrapped", "unknown"].includes(request.result) || request.created !== "") return false;
  const route = routeOf(request);
  if (route === undefined) return true;
  return route.id !== "sys/:trash/restore/*path" && route.effect.class !== "none" && route.effect.class !== "session";
}

function routeOf(request: FoundRequest): ReturnType<typeof recordedRouteOf> {
  const { time, operation, path, mount_path: mount, mount_type: type = "" } = request;
  if (mount === undefined) return undefined;
  // Only the reserved names of mounts show where the namespace ends. For an engine that does not matter.
  const start = /(?<=^|\/)(?:sys\/$|identity\/$|auth\/)/.exec(mount)?.index ?? 0;
  const place = { path: path.slice(start), mount_point: mount.slice(start), mount_type: type };
  return recordedRouteOf({ time, type: "response", request: { operation, ...place } });
}
