/** Compares the results of the sharing dialog with its list of who has access. */
import type { Access, Folder, ListedShare, Recipient } from "@strongroom/workflows/shares";

/** True if the folder itself has such a share. An incomplete list may take a live application for an ended one. */
export function isShared(
  { shares, verdict }: Access,
  folder: Folder,
  matches: (share: ListedShare) => boolean,
): boolean {
  return shares.some(
    (share) => share.folder === folder.path && matches(share) && (share.end !== "over" || verdict.answer !== "yes"),
  );
}

/** True if a share besides those that were `left` may reach a recipient: its own, or one with a group or a policy. */
export function mayHaveRegained({ shares }: Access, from: Recipient, left: readonly ListedShare[]): boolean {
  const mayReach = ({ id, kind, end }: ListedShare): boolean =>
    end !== "over" && (id === from.id || kind === "group" || kind === "policy");
  return shares.some(
    (share) => mayReach(share) && !left.some(({ id, folder }) => id === share.id && folder === share.folder),
  );
}
