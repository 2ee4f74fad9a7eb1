/** The changes that the engine announces to watchers, under the names of Vault's events. */
import {
  type ChangeKind,
  type LoggedSecret,
  RawJson,
  type RequestContext,
  type SecretChange,
  type Watchable,
} from "@strongroom/logical";
import { readableVersion } from "./find-version.ts";
import { loggedSecret, type Transition } from "./logged-secret.ts";

export const WATCH_PLAIN: Watchable = { family: "kv-v1", dataPrefix: "" };

export const WATCH_VERSIONED: Watchable = {
  family: "kv-v2",
  dataPrefix: "data/",
  endpointPrefix: (operation) => `${operation.split("-", 1)[0]}/`,
  valueIn: (data) => (data instanceof RawJson ? undefined : data["data"]),
};

/** The log's names for the operations of events. */
const LOGGED_AS: ReadonlyMap<string, string> = new Map([
  ["data-write", "restore"],
  ["data-delete", "delete"],
  ["metadata-write", "metadata"],
  ["metadata-patch", "metadata"],
]);

/** Tells the watchers and the log. `details` are those of a client's write. */
export function announce(
  context: Pick<RequestContext, "storage" | "nowMs" | "client">,
  transition: Transition,
  details?: Omit<LoggedSecret, "name" | "versions">,
): void {
  const { storage, nowMs } = context;
  storage.announce?.([changeOf(transition, nowMs)], nowMs);
  if (!storage.log?.wants(transition.name)) return;
  const operation = LOGGED_AS.get(transition.operation) ?? transition.operation;
  storage.log.add([{ ...loggedSecret({ ...transition, operation }, nowMs), ...details }], context);
}

export function changeOf({ name, operation, before, after }: Transition, nowMs: number): SecretChange {
  if (after === undefined) return { name, operation, kind: "delete" };
  const kind = kindOf(readableVersion(before, nowMs), readableVersion(after, nowMs));
  return { name, operation, kind, version: after.currentVersion, oldestVersion: after.oldestVersion };
}

function kindOf(before: number | undefined, after: number | undefined): ChangeKind {
  if (before === after) return "metadata";
  return after === undefined ? "delete" : "put";
}
