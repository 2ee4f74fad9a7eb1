/** The response of `sys/bridge`, for the commands that show or depend on it. */
import type { Api } from "@strongroom/client/commands";
import { listed } from "@strongroom/transfer";
import { apiPath } from "../../http/api-path.ts";
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

interface MountReport {
  readonly path: string;
  readonly state: "closed" | "expired" | "open";
  readonly until: string | null;
  readonly last_sync: string | null;
  readonly problems: readonly string[];
  readonly moved: number;
  readonly waiting: Readonly<Record<string, string>>;
}

export type BridgeReport = {
  readonly mounts: readonly MountReport[];
  readonly totp_missing: readonly Readonly<Record<"entity_id" | "method_id" | "mount" | "name", string>>[];
  readonly sealed: readonly string[];
};

const ALL = Number.POSITIVE_INFINITY;

/** Compares with the old server, and returns the state after that. `places` are mounts and namespaces; none means all. */
export async function currentReport(api: Api, places: readonly string[]): Promise<BridgeReport> {
  // A token that may only read gets the result of the last comparison, with its time.
  const synced = await api.call({ method: "PUT", path: "sys/bridge/sync" }, [403]);
  const fresh = (synced.json?.data?.["problems"] ?? {}) as Readonly<Record<string, readonly string[]>>;
  const report = await storedReport(api, places);
  return {
    ...report,
    mounts: report.mounts.map((mount) => ({ ...mount, problems: fresh[mount.path] ?? mount.problems })),
  };
}

export async function storedReport(api: Api, places: readonly string[]): Promise<BridgeReport> {
  const { json } = await api.call({ method: "GET", path: "sys/bridge" });
  const { mounts, totp_missing: totp, sealed } = (json?.data ?? {}) as BridgeReport;
  const prefixes = places.map((place) => `${apiPath(place)}/`.replace(/^\/$/, ""));
  const isSelected = (path: string): boolean => places.length === 0 || prefixes.some((each) => path.startsWith(each));
  return {
    mounts: mounts.filter(({ path }) => isSelected(path)),
    totp_missing: totp.filter(({ mount }) => isSelected(mount)),
    sealed: sealed.filter((path) => isSelected(path) || prefixes.some((each) => each.startsWith(path))),
  };
}

export function waitingLines(mounts: readonly MountReport[]): readonly string[] {
  return mounts.flatMap(({ path, waiting }) => Object.entries(waiting).map(([name, why]) => `${path}${name}: ${why}`));
}

/** Lists what makes clients fail here: credentials without a bridge, problems of a bridge, and missing enrolments. */
export function hazardsText({ mounts, totp_missing: totp, sealed }: BridgeReport): string {
  const people = totp.map(({ mount, name, entity_id: entity, method_id: method }) =>
    entity === ""
      ? `${name} at ${mount}: has no entity yet`
      : `${name} at ${mount}: entity_id=${entity} method_id=${method}`,
  );
  return [
    listed(
      "Problems",
      mounts.flatMap(({ path, problems }) => problems.map((text) => `${path}: ${text}`)),
      ALL,
    ),
    listed("Refused here, because no bridge is open", waitingLines(mounts.filter(({ state }) => state !== "open"))),
    listed("Not enrolled in TOTP here (identity/mfa/method/totp/admin-generate)", people),
    listed("Sealed, and not examined", sealed),
  ].join("");
}

export function reportText(report: BridgeReport): string {
  const { mounts } = report;
  const time = (text: string | null): string => text?.replace(/\.\d{1,9}Z$/, "Z") ?? "-";
  const rows = mounts.map(({ path, state, until, last_sync: synced, moved, waiting }) => [
    withoutControls(path),
    state,
    time(until),
    time(synced),
    String(moved),
    String(Object.keys(waiting).length),
  ]);
  return [
    rows.length === 0
      ? "No mount has a bridge, or imported users, roles or keys.\n"
      : table(["Mount", "Bridge", "Until", "Compared", "Moved", "Waiting"], rows),
    listed("Depends on the old server", waitingLines(mounts.filter(({ state }) => state === "open"))),
    hazardsText(report),
  ].join("");
}
