/** Finds the ids of users and groups. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { orUndefined } from "@strongroom/runtime";
import { requireUnix } from "@strongroom/runtime/system";
import { AgentError } from "../errors.ts";

const LOOKUP_TIMEOUT_MS = 5000;

/** Returns the id of a user (`passwd`) or a group, given by name or number. Throws `AgentError` for an unknown name. */
export function idOf(database: "passwd" | "group", name: string | undefined): number | undefined {
  if (name === undefined || name === "") return undefined;
  requireUnix(`The ${database === "group" ? "group" : "user"} of a file`, "Remove that setting.");
  if (/^\d{1,10}$/.test(name)) return Number(name);
  const id =
    findId(name, () => readFileSync(`/etc/${database}`, "utf8")) ??
    // Accounts of a directory service are in no file.
    findId(name, () =>
      execFileSync("getent", [database, "--", name], { encoding: "utf8", timeout: LOOKUP_TIMEOUT_MS }),
    );
  if (id === undefined) throw new AgentError(`there is no ${database === "group" ? "group" : "user"} ${name}`);
  return id;
}

function findId(name: string, table: () => string): number | undefined {
  const rows = orUndefined(table)?.split("\n");
  const row = rows?.find((line) => line.startsWith(`${name}:`));
  return row === undefined ? undefined : Number(row.split(":")[2]);
}
