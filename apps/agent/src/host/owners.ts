/** Finds the ids of users and groups. */

import { requireUnix } from "@strongroom/os";
import { accountId } from "@strongroom/os/programs";
import { AgentError } from "../errors.ts";

/** Returns the id of a user (`passwd`) or a group, given by name or number. Throws `AgentError` for an unknown name. */
export function idOf(database: "passwd" | "group", name: string | undefined): number | undefined {
  if (name === undefined || name === "") return undefined;
  requireUnix(`The ${database === "group" ? "group" : "user"} of a file`, "Remove that setting.");
  if (/^\d{1,10}$/.test(name)) return Number(name);
  const id = accountId(database, name);
  if (id === undefined) throw new AgentError(`there is no ${database === "group" ? "group" : "user"} ${name}`);
  return id;
}
