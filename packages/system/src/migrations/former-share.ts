/** A share as release 0.5.0 stored it: a policy with a header and a checksum, and for people a group of the same name. */
import { createHash } from "node:crypto";
import type { Share } from "@strongroom/core/shares";
import { flatMapPaced, JsonRow } from "@strongroom/logical";
import type { Policy } from "@strongroom/policy";
import { utf8 } from "@strongroom/runtime";
import type { Scope } from "../shares/share-holders.ts";

export interface FormerShare {
  readonly policy: Policy;
  /** With its mount. */
  readonly folder: string;
  /** `kept` is a copy of the rights that a share would have overridden. */
  readonly role: Share["role"] | "kept";
  readonly to: { readonly kind: string; readonly name: string };
  readonly isEdited: boolean;
}

/** Says why a share is still a policy. */
interface Note {
  readonly name: string;
  readonly reason: string;
}

export const FORMER_PREFIX = "share/";

const HEADER = "# Share: ";
const CHECKSUM = "# Checksum: ";
const NOTES = "former-share/";
const UNEXAMINED = "it was written or imported as a policy, or its migration has not run yet";
const NOTE = new JsonRow<Note>("the note on a former share", { version: 1 });

/** Returns undefined for any other policy. */
export function formerShareOf(policy: Policy | undefined): FormerShare | undefined {
  if (!policy?.name.startsWith(FORMER_PREFIX)) return undefined;
  const { text } = policy;
  try {
    const header = text.split("\n").find((line) => line.startsWith(HEADER)) ?? "";
    const { folder, role, to } = JSON.parse(header.slice(HEADER.length)) as FormerShare;
    const texts: readonly unknown[] = [folder, to.kind, to.name];
    if (!["viewer", "editor", "approver", "kept"].includes(role) || texts.some((each) => typeof each !== "string"))
      return undefined;
    const at = text.lastIndexOf(CHECKSUM);
    return {
      policy,
      folder,
      role,
      to,
      isEdited: at < 0 || text.slice(at + CHECKSUM.length).trim() !== checksumOf(text.slice(0, at)),
    };
  } catch {
    return undefined;
  }
}

/** Leaves a former share to the operator. */
export function noteFormerShare({ services, tx }: Scope, note: Note): void {
  NOTE.write(services.identities.rows.view(tx), notePath(note.name), note);
}

export function noteOf({ services, tx }: Scope, name: string): Note | undefined {
  return NOTE.read(services.identities.rows.view(tx), notePath(name));
}

export function forgetFormerShare({ services, tx }: Scope, name: string): void {
  services.identities.rows.view(tx).delete(notePath(name));
}

/** Returns the former shares of the transaction's namespace. */
export async function formerShares({ services: { policies }, tx }: Scope): Promise<readonly FormerShare[]> {
  const found: FormerShare[] = [];
  for (const name of await policies.namesBelow(tx, FORMER_PREFIX)) {
    const text = policies.textOf(tx, name);
    const former = text?.includes(HEADER) ? formerShareOf(policies.get(tx, name)) : undefined;
    if (former !== undefined) found.push(former);
    await tx.pacer.step(former?.policy.text.length);
  }
  return found;
}

/** Says for each former share why it is still a policy. */
export async function notesOf(scope: Scope): Promise<readonly Note[]> {
  return flatMapPaced(scope.tx.pacer, await formerShares(scope), ({ policy: { name } }) => [
    noteOf(scope, name) ?? { name, reason: UNEXAMINED },
  ]);
}

function notePath(name: string): string {
  return NOTES + createHash("sha256").update(name).digest("hex");
}

/** FNV-1a of the words as a JSON list. */
function checksumOf(text: string): string {
  let hash = 0x81_1c_9d_c5;
  for (const byte of utf8(JSON.stringify(text.match(/\S+/g)))) hash = Math.imul(hash ^ byte, 0x01_00_01_93);
  return (hash >>> 0).toString(16).padStart(8, "0");
}
