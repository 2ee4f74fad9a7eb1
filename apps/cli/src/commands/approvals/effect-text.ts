/** The secrets and keys of a held request as text. The requester chose their names, so control characters are escaped. */
import type { AffectedSecret, SecretsEffect } from "@strongroom/workflows/responses";
import { escapedTable } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

const VERBS = { added: "adds", changed: "changes", written: "writes", removed: "removes" } as const;

/** Returns one line for a list. `subject` is the secret or folder of the title, and is left out unless a secret lies elsewhere. */
export function effectLine({ secrets, more_secrets: more, notes }: SecretsEffect, subject: string): string {
  const hasAll = subject.endsWith("/") && secrets.every(({ name }) => name.startsWith(subject));
  const parts = secrets.map((secret) => {
    const { name } = secret;
    if (name === subject && secrets.length === 1) return keysLine(secret);
    return `${hasAll ? name.slice(subject.length) : name}: ${keysLine(secret)}`;
  });
  return [...parts, ...(more > 0 ? [`and ${more} more secrets`] : []), ...notes].join("; ");
}

/** Returns a table with a row for each key, and the notes. Each paragraph follows an empty line. */
export function effectText({ secrets, notes, has_values: hasValues }: SecretsEffect): string {
  const keys = secrets.flatMap((secret) => secret.keys ?? []);
  const showsValues = keys.some((key) => "before" in key || "after" in key);
  const header = ["Secret", "Key", "Change", ...(showsValues ? ["Before", "After"] : [])];
  const paragraphs = [
    escapedTable(
      header,
      secrets.flatMap((secret) => rowsOf(secret, showsValues)),
    ),
    ...notes.map((note) => `${withoutControls(note)}\n`),
    keys.some(({ kind }) => kind === "written")
      ? "written: gets a value, which is not compared with the old one.\n"
      : "",
    hasValues && !showsValues && keys.length > 0
      ? "approvals show -values prints the values, and is audited as a read.\n"
      : "",
  ];
  return paragraphs.map((text) => text && `\n${text}`).join("");
}

function keysLine({ kind, keys, more_keys: more }: AffectedSecret): string {
  const groups = Object.entries(VERBS).flatMap(([which, verb]) => {
    const names = (keys ?? []).filter((key) => key.kind === which).map(({ name }) => name);
    return names.length === 0 ? [] : `${verb} ${names.join(", ")}`;
  });
  if (groups.length === 0) return kind === "changed" ? "no key changes" : kind;
  return groups.join(" and ") + (more > 0 ? ` (${more} more keys)` : "");
}

function rowsOf({ name, kind, keys }: AffectedSecret, showsValues: boolean): string[][] {
  const secret = kind === "changed" ? name : `${name} (${kind === "added" ? "new" : kind})`;
  const rows = keys?.length ? keys : [{ name: "", kind: kind === "changed" ? "no key changes" : kind }];
  return rows.map((key: { name: string; kind: string; before?: unknown; after?: unknown }) => [
    secret,
    key.name,
    key.kind,
    ...(showsValues ? [key.before, key.after].map((value) => JSON.stringify(value) ?? "") : []),
  ]);
}
