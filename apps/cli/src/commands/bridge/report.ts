/** The response of `sys/bridge`, for the commands that show or depend on it. */
import type { Api } from "@strongroom/client/commands";
import { listed, UNFINISHED } from "@strongroom/transfer";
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

interface Gap {
  readonly path: string;
  readonly reason: string;
  /** An open bridge serves its clients. */
  readonly bridged: boolean;
}

export type BridgeReport = {
  readonly gaps: readonly Gap[];
  readonly move_open: boolean;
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
  const data = (json?.data ?? {}) as BridgeReport;
  const { mounts, totp_missing: totp, sealed, gaps } = data;
  const prefixes = places.map((place) => `${apiPath(place)}/`.replace(/^\/$/, ""));
  const isSelected = (path: string): boolean => places.length === 0 || prefixes.some((each) => path.startsWith(each));
  const overlaps = (path: string): boolean => isSelected(path) || prefixes.some((each) => each.startsWith(path));
  const people = totp.filter(({ mount }) => isSelected(mount));
  const concerns = ({ path }: Gap): boolean =>
    path.endsWith(UNFINISHED)
      ? overlaps(path.slice(0, -UNFINISHED.length))
      : isSelected(`${path}/`) || people.some(({ method_id: id }) => path.endsWith(`/${id}`));
  return {
    gaps: gaps.filter(concerns),
    move_open: data.move_open,
    mounts: mounts.filter(({ path }) => isSelected(path)),
    totp_missing: people,
    sealed: sealed.filter(overlaps),
  };
}

export function waitingLines(mounts: readonly MountReport[]): readonly string[] {
  return mounts.flatMap(({ path, waiting }) => Object.entries(waiting).map(([name, why]) => `${path}${name}: ${why}`));
}

/** Returns what makes clients fail here, and the namespaces that may hide more of it. */
export function hazardsOf({ gaps, mounts, sealed }: BridgeReport): Record<"against" | "doubts", readonly string[]> {
  return {
    against: [...gaps.filter(({ bridged }) => !bridged).map(lineOf), ...problemLines(mounts)],
    doubts: sealed.map((path) => `${path} is sealed`),
  };
}

/** Lists the gaps, the problems of bridges, and the missing enrolments. */
export function dependenceText({ gaps, mounts, totp_missing: totp, sealed }: BridgeReport): string {
  const people = totp.map(({ mount, name, entity_id: entity, method_id: method }) =>
    entity === ""
      ? `${name} at ${mount}: has no entity yet`
      : `${name} at ${mount}: entity_id=${entity} method_id=${method}`,
  );
  const { bridged = [], missing = [] } = Object.groupBy(gaps, (gap) => (gap.bridged ? "bridged" : "missing"));
  return [
    listed("Depends on the old server, through the bridge", bridged.map(lineOf)),
    listed("Gaps. Mend each, or name it to `strongroom bridge dismiss`", missing.map(lineOf), 100),
    listed("Problems", problemLines(mounts), ALL),
    listed("Not enrolled in TOTP here (identity/mfa/method/totp/admin-generate)", people),
    listed("Sealed, and not examined", sealed),
  ].join("");
}

function lineOf({ path, reason }: Gap): string {
  return `${path}: ${reason}`;
}

export function problemLines(mounts: readonly MountReport[]): readonly string[] {
  return mounts.flatMap(({ path, problems }) => problems.map((text) => `${path}: ${text}`));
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
    dependenceText(report),
  ].join("");
}
