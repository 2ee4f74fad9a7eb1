/** What a held write would change, as text. The requester chose its words, so control characters are escaped. */
import type { Change, ChangeEntry, HeldRequest, PolicyChange } from "@strongroom/workflows/responses";
import { escapedTable } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { changesText } from "../policy/holders.ts";
import { changedLines, printable } from "../policy/version-diff.ts";
import { effectText } from "./effect-text.ts";

const OUTDATED = "The object has changed since the approval. The request needs new approvals.\n";

/** Returns paragraphs, each after an empty line. The secrets of a request replace the entries of its change. */
export function requestText({ change, effect, request_operation: operation = "" }: HeldRequest): string {
  if (!change) return effect?.secrets.length ? effectText(effect) : "";
  const hasSecrets = effect?.secrets.some(({ keys }) => keys !== null || change.entries === null);
  if (effect === undefined || !hasSecrets) return changeText(change, operation);
  return `${change.outdated ? `\n${OUTDATED}` : ""}${effectText(effect)}\n${approvalHint(change.id)}`;
}

/** Describes a write by its fields. */
export function changeText(change: Change, operation: string): string {
  const { id, outdated, entries, has_values: hasValues, policy } = change;
  const showsValues = entries?.some((entry) => "before" in entry || "after" in entry) === true;
  const paragraphs = [
    outdated ? OUTDATED : "",
    summaryOf(change, operation),
    entries?.length ? entriesTable(entries, showsValues) : "",
    entries?.some(({ kind }) => kind === "written")
      ? "written: gets a value, which is not compared with the old one.\n"
      : "",
    hasValues && !showsValues && entries?.length
      ? "approvals show -values prints the values, and is audited as a read.\n"
      : "",
    ...(policy ? policyParagraphs(policy) : []),
    change.exists === null ? "" : approvalHint(id),
  ];
  return paragraphs.map((text) => text && `\n${text}`).join("");
}

/** It names the flag, because `kv revert` takes another ID of a change. */
function approvalHint(id: string): string {
  return `To approve only what is shown here: -change-id=${id}\n`;
}

function summaryOf({ exists, entries, policy, deletion }: Change, operation: string): string {
  if (deletion !== undefined) return `${withoutControls(deletion)}\n`;
  if (entries === null) return "The changes of this request are not listed: see its parameters.\n";
  if (operation === "delete") return exists ? "It deletes the object.\n" : "The object does not exist.\n";
  if (!exists) return "The object does not exist yet.\n";
  return entries.length === 0 && policy === undefined ? "No key or field changes.\n" : "";
}

function entriesTable(entries: readonly ChangeEntry[], showsValues: boolean): string {
  const cells = ({ name, kind, before, after }: ChangeEntry): string[] => [
    name,
    kind,
    ...(showsValues ? [before, after].map((value) => JSON.stringify(value) ?? "") : []),
  ];
  const header = ["Name", "Change", ...(showsValues ? ["Before", "After"] : [])];
  return escapedTable(header, entries.map(cells));
}

function policyParagraphs({ before, after, holders, holder_count: count, warnings }: PolicyChange): string[] {
  const more = (count ?? 0) - (holders?.length ?? 0);
  return [
    `${printable(changedLines(before, after)) || "The policy keeps its text."}\n`,
    holders === null ? "" : changesText(holders),
    more > 0 ? `${more} more holders gain or lose access.\n` : "",
    warnings.map((warning) => `Warning: ${withoutControls(warning)}\n`).join(""),
  ];
}
