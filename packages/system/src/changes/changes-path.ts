/** `sys/changes`: the log of a KV folder or secret (ADR 142). */
import { defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { checkBodyPath, denied, invalidField } from "@strongroom/logical";
import { trimAround } from "@strongroom/runtime";
import type { SecretScope } from "../approvals/secret-place.ts";
import { type LogQuestion, logPage } from "./log-page.ts";
import { ChangeReader } from "./logged-change.ts";

const LIMIT_MAX = 500;

export function changesPath(services: SecretScope["services"], systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "changes",
    access: "policy",
    needsNoRule: true,
    omitsAuditedData: true,
    fields: {
      path: {
        type: "string",
        description: 'A folder or a secret with its mount, such as "secret/shop/".',
        default: "",
      },
      after: { type: "string", description: "Continue with the `next` of the previous response.", default: "" },
      limit: {
        type: "int",
        description: `The number of changes, at most ${LIMIT_MAX}. A page also has all others of its last millisecond.`,
        default: 50,
      },
    },
    operations: {
      read: {
        summary: "List the changes of a folder or a secret, the newest first.",
        async handler(context, fields) {
          const [after, limit] = [fields.get("after"), fields.get("limit")];
          if (!/^(?:[1-9]\d{0,14})?$/.test(after)) throw invalidField("after must be the next of an earlier response");
          if (limit < 1 || limit > LIMIT_MAX) throw invalidField(`limit must be from 1 to ${LIMIT_MAX}`);
          const reader = new ChangeReader({ services, systems: systems() }, context);
          const place = placeOf(reader, fields.get("path"));
          const page = await logPage(reader, { ...place, beforeMs: after === "" ? Infinity : Number(after), limit });
          const changes: JsonMembers[] = [];
          for (const change of page.changes) changes.push(await reader.bodyOf(change));
          return { kind: "data", data: { changes, next: String(page.nextMs ?? "") } };
        },
      },
    },
    synopsis: "The changes of KV secrets, with their authors, keys, approvers and reasons.",
    description:
      "It needs no rule of its own, and shows no value. It has the secrets whose metadata the client may read. A client that may " +
      "read a secret gets the keys that differed, and one that may read only its subkeys gets those that were sent. Otherwise " +
      "`keys` is null. A page can be short or empty: the log ends when `next` is empty.",
  });
}

/** A path without a slash at its end stands for the secret and for the folder of that name. */
function placeOf(reader: ChangeReader, given: string): Omit<LogQuestion, "beforeMs" | "limit"> {
  const path = trimAround(given, "/");
  if (path === "") throw invalidField('path must name a KV engine, a folder or a secret, such as "secret/shop/"');
  checkBodyPath(path);
  const mount = reader.mountAt(`${path}/`);
  // The answer does not tell a missing mount from a forbidden one.
  const refusal = () => denied(`${given} is no place of a KV engine whose metadata this token may read`);
  if (mount === undefined) throw refusal();
  const folder = `${path}/`.slice(mount.entry.path.length);
  const name = folder.slice(0, -1);
  const isFolder = reader.shows(mount, folder, "list") || reader.shows(mount, folder);
  const isSecret = name !== "" && !given.endsWith("/") && reader.shows(mount, name);
  if (!isFolder && !isSecret) throw refusal();
  return { mount, folder: isFolder ? folder : undefined, secret: isSecret ? name : undefined };
}
