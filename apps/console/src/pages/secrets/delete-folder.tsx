/** Deletes a folder with all its secrets, and ends its shares. */
import {
  deleteFolder,
  described,
  type FolderDeletion,
  type FolderPlan,
  planFolderDeletion,
  restoreEach,
} from "@strongroom/workflows/trash";
import { Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { listingOf, useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { offerUndo } from "../../api/undo.ts";
import { api } from "../../api/workflows.ts";
import { ActionDialog, Dialog, Opener } from "../../components/dialog.tsx";
import { Lines, Loaded, Notes } from "../../components/states.tsx";
import { retentionText } from "../../components/trash-note.tsx";
import { report } from "./report.tsx";
import { counted } from "./retention.ts";
import { folderAt } from "./sharing/folder-at.ts";
import { apiPath, type Entry, folderOf, isCubbyhole } from "./store.ts";

const NAMED_SECRETS = 10;

export function DeleteFolderButton({ entry }: { readonly entry: Entry }): ReactNode {
  const { pathsBelow } = useRules();
  const mayDelete = pathsBelow(apiPath(entry, "metadata"), "delete").includes("");
  if (entry.name === "" || isCubbyhole(entry.mount) || !mayDelete) return null;
  return (
    <Opener text="Delete folder" icon={Trash2}>
      {(onClose) => <DeleteFolderDialog entry={entry} onClose={onClose} />}
    </Opener>
  );
}

/** Tells the user who deletes the last secret of a folder that its shares stay. */
export function LastSecretNote({ entry }: { readonly entry: Entry }): ReactNode {
  const folder = folderOf(entry);
  const { data: shares = [] } = useLoad(["last-secret", entry.path], async (signal) => {
    const { keys } = await listingOf(apiPath(folder, "metadata"), { signal });
    return folder.name !== "" && keys.length === 1
      ? ((await planFolderDeletion(api, folderAt(folder))).shares ?? [])
      : [];
  });
  const holders = shares.map(described).join(", ");
  const text = `It is the last secret of ${folder.path}, which stays shared with ${holders}. Delete the folder to end that.`;
  return <Notes tone="warn" lines={shares.length === 0 ? [] : [text]} />;
}

function DeleteFolderDialog({ entry, onClose }: { readonly entry: Entry; readonly onClose: () => void }): ReactNode {
  const readPlan = (): Promise<FolderPlan> => planFolderDeletion(api, folderAt(entry));
  const query = useLoad(["folder-deletion", entry.path], readPlan);
  const [title, plan] = [`Delete ${entry.path}?`, query.data];
  if (plan === undefined) {
    return (
      <Dialog title={title} onClose={onClose}>
        <Loaded query={query}>{() => null}</Loaded>
      </Dialog>
    );
  }
  return (
    <ActionDialog
      dangerous
      verb="Delete"
      title={title}
      typed={entry.name.split("/").at(-2)}
      command={["kv", "delete", "-recursive", entry.path]}
      basis={plan}
      readBasis={readPlan}
      run={async () => announce(entry, await deleteFolder(api, plan))}
      onClose={onClose}
    >
      <Lines lines={planLines(plan)} />
      <Notes tone="warn" lines={plan.notes} />
    </ActionDialog>
  );
}

function planLines({ secrets, shares = [], retentionSeconds }: FolderPlan): readonly string[] {
  const named = [...secrets.slice(0, NAMED_SECRETS), ...(secrets.length > NAMED_SECRETS ? ["and more"] : [])];
  return [
    secrets.length === 0
      ? "It has no secret."
      : `This deletes ${counted(secrets.length, "secret")}: ${named.join(", ")}.`,
    ...shares.map((share) => `It ends the share of ${share.folder} with ${described(share)}.`),
    ...(retentionSeconds === undefined ? [] : [retentionText(retentionSeconds)]),
  ];
}

function announce(entry: Entry, { deleted, ended, failures, entries }: FolderDeletion): void {
  const text = `Deleted ${counted(deleted.length, "secret")} of ${entry.path}, and ended ${counted(ended.length, "share")}.`;
  if (failures.length > 0 || entries.length === 0) {
    report(
      entry,
      text,
      failures.map(({ what, error }) => `Not deleted: ${what}: ${error.message}`),
    );
  }
  const undo = async (): Promise<readonly string[]> => {
    const failed: string[] = [];
    for await (const { entry: each, error } of restoreEach(() => api, entries))
      if (error !== undefined) failed.push(`Not restored: ${each.path}: ${error.message}`);
    return [
      `Restored ${entries.length - failed.length} of ${counted(entries.length, "object")}.`,
      ...failed,
      ...ended.map((share) => `Share ${share.folder} with ${described(share)} again if you still want that.`),
    ];
  };
  if (entries.length > 0) offerUndo({ text, undo });
}
