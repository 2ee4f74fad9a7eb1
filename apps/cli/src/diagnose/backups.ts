/** The age and the result of scheduled backups. */
import type { ServerApi } from "../http/server-api.ts";
import { display } from "../output/output.ts";
import { type Finding, finding } from "./finding.ts";

const ROOT = "sys/storage/raft/snapshot-auto";
/** As in the alert: two intervals, and time for the backup itself. */
const GRACE_SECONDS = 600;

/** Finds nothing if the token may not read the schedules. */
export async function backupFindings(api: ServerApi): Promise<readonly Finding[]> {
  const { status, json } = await api.send({ method: "LIST", path: `${ROOT}/config` });
  if (status === 404 && json?.errors?.length === 0) {
    return [finding("backups", "skipped", "No backups are scheduled", `strongroom path-help ${ROOT}/config/NAME`)];
  }
  const names = status === 200 ? ((json?.data?.["keys"] ?? []) as readonly string[]) : [];
  return (await Promise.all(names.map((name) => scheduleFindings(api, name)))).flat();
}

async function scheduleFindings(api: ServerApi, name: string): Promise<readonly Finding[]> {
  const read = async (section: string) =>
    (await api.send({ method: "GET", path: `${ROOT}/${section}/${name}` })).json?.data;
  const [config, status] = await Promise.all([read("config"), read("status")]);
  if (!config || !status) return [];
  const age = Number(status["age_seconds"]);
  const error = display(status["last_snapshot_error"]);
  const state = status["last_success_start"]
    ? `The newest verified backup of ${name} is ${age} seconds old`
    : `The schedule ${name} has no verified backup after ${age} seconds`;
  const fails = Number(status["consecutive_errors"]) > 0;
  const message = fails ? `${state}; the last run failed: ${error}` : state;
  const advice = `strongroom read ${ROOT}/status/${name}`;
  const others = storeFindings(name, status);
  if (age > 2 * Number(config["interval"]) + GRACE_SECONDS)
    return [finding("backup-age", "failure", message, advice), ...others];
  return [fails ? finding("backup-failing", "warning", message, advice) : finding("backups", "ok", message), ...others];
}

function storeFindings(name: string, status: Readonly<Record<string, unknown>>): readonly Finding[] {
  const findings: Finding[] = [];
  if (status["last_removal_error"]) {
    const message = `Old backups of ${name} stay in the store: ${display(status["last_removal_error"])}`;
    findings.push(finding("backup-removal", "warning", message, "let the key delete, or let the store expire them"));
  }
  if (status["shares_data_disk"] === true) {
    const message = `The backups of ${name} are on the file system of a node's data, and would be lost with it`;
    findings.push(
      finding("backup-disk", "warning", message, `strongroom write ${ROOT}/config/${name} path_prefix=FOLDER`),
    );
  }
  return findings;
}
