/** Lists who has access to a folder, and takes a share back. */
import {
  type Access,
  EARLIER_VALUES,
  endedText,
  type Folder,
  type ListedShare,
  markDue,
  named,
  type OtherAccess,
  type Reads,
  readsBy,
  roleText,
  sourceText,
  UNCHECKED_WAYS,
  type Unshared,
  unshare,
} from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { useAction } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { ActionDialog } from "../../../components/dialog.tsx";
import { SearchTable } from "../../../components/search-table.tsx";
import { Failure, Notes } from "../../../components/states.tsx";
import { Ago } from "../../../components/time.tsx";
import { counted } from "../retention.ts";
import { Result } from "./result.tsx";

type Row = ListedShare | OtherAccess;

interface Ended extends Unshared {
  readonly reads: Reads;
}

export function AccessList({ folder, access }: { readonly folder: Folder; readonly access: Access }): ReactNode {
  const [ending, setEnding] = useState<ListedShare>();
  const [ended, setEnded] = useState<Ended>();
  const { shares, others, notes, verdict } = access;
  const doubts = verdict.answer === "yes" ? [] : [`The list may be incomplete: ${verdict.reasons.join("; ")}.`];
  const end = async ({ kind, id }: ListedShare): Promise<void> => {
    setEnded(undefined);
    const result = await unshare(api, { folder, name: `${kind}:${id}` });
    const reads = await readsBy(api, folder, result.from).catch(
      (error: Error): Reads => ({
        names: [],
        paths: [],
        verdict: { answer: "unknown", reasons: [error.message] },
      }),
    );
    setEnded({ ...result, reads });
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
      {ended && !ending && <EndResult ended={ended} folder={folder} />}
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

function EndResult({ ended, folder }: { readonly ended: Ended; readonly folder: Folder }): ReactNode {
  const { from, notes, verdict, review, reads } = ended;
  const marking = useAction(() => markDue(api, reads));
  const ways = verdict === undefined || verdict.answer === "yes" ? [] : verdict.reasons;
  const gaps = reads.verdict.answer === "yes" ? [] : reads.verdict.reasons;
  return (
    <Result
      text={`${ways.length === 0 ? endedText(from, folder) : `Took back the share with ${named(from)}.`} ${UNCHECKED_WAYS}`}
      notes={[
        ...notes,
        ...ways.map((way) => `Not ended: ${way}.`),
        ...review.map((way) => `Review, because a next login could get this: ${way}.`),
        ...gaps.map((gap) => `Not searched: ${gap}.`),
      ]}
    >
      {reads.marking && (
        <>
          <p>
            {reads.names.length > 0
              ? `Replace, because ${named(from)} has read or written these: ${reads.names.join(", ")}`
              : EARLIER_VALUES}
          </p>
          <div>
            <Button busy={marking.isPending} onClick={() => marking.mutate()}>
              Mark as due
            </Button>
          </div>
          {marking.data && (
            <p>
              {marking.data.length > 0
                ? `Due for new values: ${counted(marking.data.length, "secret")}.`
                : "They are due if they return."}
            </p>
          )}
          <Failure error={marking.error} />
        </>
      )}
    </Result>
  );
}
