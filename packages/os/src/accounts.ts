/** Finds the users and groups of a Unix system by their names. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";

type Database = "passwd" | "group";

const LOOKUP_TIMEOUT_MS = 5000;

/** Returns the id of a user (`passwd`) or a group; undefined for an unknown name. */
export function accountId(database: Database, name: string): number | undefined {
  const inFile = idInTable(orUndefined(() => readFileSync(`/etc/${database}`, "utf8")) ?? "", name);
  // Accounts of a directory service are in no file. On macOS, those are the accounts of all people.
  return inFile ?? idInDirectory(database, name);
}

function idInDirectory(database: Database, name: string): number | undefined {
  if (SYSTEM === "linux") return idInTable(outputOf("getent", [database, "--", name]), name);
  const [category, field] = database === "passwd" ? ["user", /^uid: (\d+)$/m] : ["group", /^gid: (\d+)$/m];
  const id = field.exec(outputOf("dscacheutil", ["-q", category, "-a", "name", name]))?.[1];
  return id === undefined ? undefined : Number(id);
}

function idInTable(table: string, name: string): number | undefined {
  const row = table.split("\n").find((line) => line.startsWith(`${name}:`));
  return row === undefined ? undefined : Number(row.split(":")[2]);
}

/** Returns no text if the program is missing or fails. */
function outputOf(program: string, args: readonly string[]): string {
  return orUndefined(() => execFileSync(program, args, { encoding: "utf8", timeout: LOOKUP_TIMEOUT_MS })) ?? "";
}
