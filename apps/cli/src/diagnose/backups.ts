/** How backups are set up. Those that fail or are old are conditions. */
import type { ServerApi } from "../http/server-api.ts";
import { display } from "../output/output.ts";
import { type Finding, finding } from "./finding.ts";
import { backupFaults } from "./released-server.ts";

const ROOT = "sys/storage/raft/snapshot-auto";

/** Finds nothing if the token may not read the schedules. */
export async function backupFindings(api: ServerApi, listsConditions: boolean): Promise<readonly Finding[]> {
  const { status, json } = await api.send({ method: "LIST", path: `${ROOT}/config` });
  if (status === 404 && json?.errors?.length === 0) {
    return [finding("backups", "skipped", "No backups are scheduled", `strongroom path-help ${ROOT}/config/NAME`)];
  }
  const names = status === 200 ? ((json?.data?.["keys"] ?? []) as readonly string[]) : [];
  return (await Promise.all(names.map((name) => scheduleFindings(api, name, listsConditions)))).flat();
}

async function scheduleFindings(api: ServerApi, name: string, listsConditions: boolean): Promise<readonly Finding[]> {
  const read = async (section: string) =>
    (await api.send({ method: "GET", path: `${ROOT}/${section}/${name}` })).json?.data;
  const status = await read("status");
  if (!status) return [];
  const faults = listsConditions ? [] : backupFaults(name, status, await read("config"));
  if (!listsConditions && status["shares_data_disk"] === true) {
    const message = `The backups of ${name} are on the file system of a node's data, and would be lost with it`;
    faults.push(
      finding("backup-disk", "warning", message, `strongroom write ${ROOT}/config/${name} path_prefix=FOLDER`),
    );
  }
  if (!status["last_removal_error"]) return faults;
  const message = `Old backups of ${name} stay in the store: ${display(status["last_removal_error"])}`;
  return [...faults, finding("backup-removal", "warning", message, "let the key delete, or let the store expire them")];
}
