/** A share as release 0.5.0 stored it: a policy with a header and a checksum, and for people a group of the same name. */
import { createHash } from "node:crypto";
import { SHARES, type Share } from "@strongroom/core/shares";
import { JsonRow } from "@strongroom/logical";
import type { Policy } from "@strongroom/policy";
import { utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { HistoryServices } from "../policies/policy-history.ts";
import type { Scope } from "./share-holders.ts";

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

/** Leaves a former share to the operator. Does nothing for another policy. */
export function noteFormerShare(services: HistoryServices, tx: Transaction, policy: Policy, reason: string): void {
  if (formerShareOf(policy) === undefined || services.clusterVersion.of(tx) < SHARES) return;
  NOTE.write(services.identities.rows.view(tx), notePath(policy.name), { name: policy.name, reason });
}

export function noteOf({ services, tx }: Scope, name: string): Note | undefined {
  return NOTE.read(services.identities.rows.view(tx), notePath(name));
}

export function forgetFormerShare({ services, tx }: Scope, name: string): void {
  services.identities.rows.view(tx).delete(notePath(name));
}

/** Returns the notes of the policies that are still former shares. */
export async function notedShares({ services, tx }: Scope): Promise<readonly Note[]> {
  const view = services.identities.rows.view(tx);
  const notes: Note[] = [];
  for (const id of await view.list(NOTES)) {
    const note = NOTE.read(view, NOTES + id);
    if (note && services.policies.textOf(tx, note.name)?.includes(HEADER)) notes.push(note);
    await tx.pacer.step();
  }
  return notes;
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
