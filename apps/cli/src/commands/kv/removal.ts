/** Deletes, undeletes or destroys, and says what has changed. The API answers alike if there was nothing to change. */
import { nodeClock } from "@strongroom/runtime/node";
import { EXIT } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { endpoint, holdsSecrets, type KvPath, nameOf } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import type { Format } from "../../output/format.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { leftShares, warn } from "../common/shared-folder.ts";
import { commandLine, printUndo } from "../common/undo-line.ts";

interface Removal {
  readonly target: KvPath;
  /** `data` deletes the newest version, and `metadata` the whole secret. */
  readonly section: keyof typeof VERBS;
  readonly versions: readonly number[];
  readonly format: Format;
}

interface Version {
  readonly destroyed: boolean;
  readonly deletion_time: string;
}

interface Metadata {
  readonly current_version: number;
  readonly versions: Readonly<Record<string, Version>>;
}

interface Outcome {
  /** This and `left` may be empty. */
  readonly done: string;
  readonly left: string;
  /** The versions that change. Missing if the token cannot tell. */
  readonly changed?: readonly number[];
}

const VERBS = { data: "Deleted", delete: "Deleted", undelete: "Restored", destroy: "Destroyed", metadata: "Deleted" };

/** The exit code is 0 also if nothing has changed, as Vault's scripts expect. */
export async function remove(context: Context, connection: Connection, removal: Removal): Promise<number> {
  const { target, section, versions, format } = removal;
  const api = new ServerApi(connection);
  const { done, left, changed = versions } = await outcomeOf(api, removal);
  const path = endpoint(target, section);
  const response = await api.call(
    versions.length === 0 ? { method: "DELETE", path } : { method: "PUT", path, body: JSON.stringify({ versions }) },
  );
  printWarnings(context, response.json);
  // A secret with versions stays in its folder until its metadata goes.
  const isWhole = section === "metadata" || !target.versioned;
  if (done !== "" && !target.isCounted && isWhole) warn(context, await leftShares(api, target));
  if (left !== "") context.terminal.error(`${done === "" ? "Nothing was changed" : "Left unchanged"}: ${left}\n`);
  if (done !== "") printDone(context, format, `Success! ${VERBS[section]} ${done}`);
  if (isWhole) await printUndo(context, connection, { path, response });
  else if (done !== "" && format === "table" && (section === "data" || section === "delete")) {
    const words = ["undelete", `-versions=${changed.join(",") || "VERSION"}`, nameOf(target)];
    context.terminal.error(`To undo it, if your policies allow: ${commandLine(connection, ["kv", ...words])}\n`);
  }
  return EXIT.ok;
}

async function outcomeOf(api: ServerApi, { target, section, versions }: Removal): Promise<Outcome> {
  const name = nameOf(target);
  const subject = (numbers: readonly number[]): string =>
    numbers.length === 0 ? name : `version${numbers.length === 1 ? "" : "s"} ${numbers.join(", ")} of ${name}`;
  if (!target.versioned && !target.isCounted) return outcomeByList(api, target);
  const read = { method: "GET", path: endpoint(target, "metadata"), preflight: true } as const;
  const before = target.isCounted ? undefined : await api.send(read);
  if (before?.status === 404) {
    const trashed = section === "destroy" ? " If the trash has one, it can no longer return with these versions." : "";
    const missing = `there is no secret ${name}.${trashed}`;
    return { done: "", left: (await holdsSecrets(api, target)) ? folderAdvice(name) : missing };
  }
  const metadata = before?.json?.data as Metadata | null | undefined;
  if (!metadata?.versions) return { done: `${subject(versions)} (if it existed)`, left: "" };
  if (section === "metadata") return { done: `${name} with all its versions`, left: "" };
  const asked = [...new Set(section === "data" ? [metadata.current_version] : versions)];
  const reasons = asked.map((number) => whyUnchanged(section, metadata.versions[number]));
  const changed = asked.filter((_, i) => reasons[i] === undefined);
  const left = asked.flatMap((number, i) => (reasons[i] === undefined ? [] : `${subject([number])} ${reasons[i]}`));
  const done = changed.length === 0 ? "" : subject(changed);
  return { done, left: left.length === 0 ? "" : `${left.join("; ")}.`, changed };
}

/** Without versions there is no metadata, and after a read the audit trail would count this client as a reader. */
async function outcomeByList(api: ServerApi, target: KvPath): Promise<Outcome> {
  const name = nameOf(target);
  const path = name.slice(0, name.lastIndexOf("/") + 1);
  const leaf = name.slice(path.length);
  const list = await api.call({ method: "LIST", path, preflight: true }, [404]).catch(() => undefined);
  const keys: unknown = list?.status === 404 ? [] : list?.json?.data?.["keys"];
  if (!Array.isArray(keys) || leaf === "") return { done: `${name} (if it existed)`, left: "" };
  if (keys.includes(leaf)) return { done: name, left: "" };
  const missing = `there is no secret ${name}. If your policy hid one from kv list, it is deleted now.`;
  return { done: "", left: keys.includes(`${leaf}/`) ? folderAdvice(name) : missing };
}

function folderAdvice(name: string): string {
  return `${name} is a folder. See its secrets with: strongroom kv list ${name}`;
}

function whyUnchanged(section: Removal["section"], version: Version | undefined): string | undefined {
  if (version === undefined) return "does not exist";
  if (version.destroyed) return "was destroyed earlier";
  if (section === "undelete") return version.deletion_time === "" ? "is not deleted" : undefined;
  const isDeleted = Date.parse(version.deletion_time) <= nodeClock.wallMs();
  return section !== "destroy" && isDeleted ? "was deleted earlier" : undefined;
}
