/** Lists who has access to a folder, and takes a share back. */
import {
  type Access,
  type Folder,
  type ListedShare,
  named,
  type OtherAccess,
  roleText,
  sourceText,
  unshare,
} from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { ActionDialog } from "../../../components/dialog.tsx";
import { SearchTable } from "../../../components/search-table.tsx";
import { Notes } from "../../../components/states.tsx";
import { Ago } from "../../../components/time.tsx";
import { useWhileTrue } from "../../../components/while-true.ts";
import { type Ended, EndResult, knownTo } from "./end-result.tsx";
import { mayHaveRegained } from "./still-true.ts";

type Row = ListedShare | OtherAccess;

export function AccessList({ folder, access }: { readonly folder: Folder; readonly access: Access }): ReactNode {
  const [ending, setEnding] = useState<ListedShare>();
  const [last, setEnded] = useState<Ended & { readonly left: readonly ListedShare[] }>();
  const ended = useWhileTrue(last, access, (now, { from, left }) => !mayHaveRegained(now, from, left));
  const { shares, others, notes, verdict } = access;
  const doubts = verdict.answer === "yes" ? [] : [`The list may be incomplete: ${verdict.reasons.join("; ")}.`];
  const end = async ({ kind, id }: ListedShare): Promise<void> => {
    setEnded(undefined);
    const result = await unshare(api, { folder, name: `${kind}:${id}` });
    const left = shares.filter((share) => share.id !== id || share.folder !== folder.path);
    setEnded({ ...result, left, reads: await knownTo(result.from, folder) });
  };
  return (
    <>
      <SearchTable<Row>
        label="Who has access"
        textOf={(row) => `${("label" in row && row.label) || row.name} ${row.kind}`}
        rows={[...shares, ...others]}
        keyOf={(row) => ("role" in row ? `${row.folder} ${row.role} ${row.id}` : `${row.kind} ${row.name}`)}
        columns={{
          Name: (row) => (
            <>
              {("label" in row && row.label) || row.name} <span className="muted small">{row.kind}</span>
            </>
          ),
          Access: accessOf,
          Through: (row) =>
            "role" in row ? (row.folder === folder.path ? "this folder" : row.folder) : sourceText(row),
          Actions: (row) =>
            "role" in row &&
            row.folder === folder.path && (
              <Button look="quiet" aria-label={`End the access of ${row.name}`} onClick={() => setEnding(row)}>
                End
              </Button>
            ),
        }}
      />
      <Notes tone={doubts.length > 0 ? "warn" : "info"} lines={[...notes, ...doubts]} />
      {ending && (
        <ActionDialog
          verb="End access"
          title={`End the access of ${named(ending)}`}
          dangerous
          command={["kv", "unshare", folder.path, `${ending.kind}:${ending.name}`]}
          run={() => end(ending)}
          onClose={() => setEnding(undefined)}
        >
          <p>
            The share of {folder.path} ends at once.
            {ending.kind === "application" && " The application's credentials stop working for good."}
          </p>
        </ActionDialog>
      )}
      {ended && !ending && (
        <EndResult done={`Took back the share with ${named(ended.from)}.`} ended={ended} folder={folder} />
      )}
    </>
  );
}

function accessOf(row: Row): ReactNode {
  if (!("role" in row)) return [row.reads && "read", row.writes && "write"].filter(Boolean).join(", ");
  if (row.end === "never" || row.end === "over") return row.end === "over" ? `${row.role}, ended` : roleText(row);
  return (
    <>
      {roleText(row)}, ends <Ago time={row.end} />
    </>
  );
}
