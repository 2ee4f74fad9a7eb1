/** Shows what a client still reaches and knows in a folder after its access has ended. */
import {
  EARLIER_VALUES,
  endedText,
  type Folder,
  markDue,
  named,
  type Reads,
  type Recipient,
  readsBy,
  UNCHECKED_WAYS,
  type Unshared,
  unreviewedLines,
} from "@strongroom/workflows/shares";
import type { ReactNode } from "react";
import { useAction } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { Failure } from "../../../components/states.tsx";
import { counted } from "../retention.ts";
import { Result } from "./result.tsx";

export interface Ended extends Omit<Unshared, "steps"> {
  readonly reads: Reads;
}

interface EndResultProps {
  /** The first sentence, unless all access has ended. */
  readonly done: string;
  readonly ended: Ended;
  readonly folder: Folder;
}

/** The access has ended by now, so a search that fails is only a gap. */
export function knownTo(from: Recipient, folder: Folder): Promise<Reads> {
  return readsBy(api, folder, from).catch(
    (error: Error): Reads => ({ names: [], paths: [], verdict: { answer: "unknown", reasons: [error.message] } }),
  );
}

export function EndResult({ done, ended, folder }: EndResultProps): ReactNode {
  const { from, notes, verdict, review, reads } = ended;
  const marking = useAction(() => markDue(api, reads));
  const unreviewed = unreviewedLines(ended, from, folder)?.join(" ");
  const ways = unreviewed || verdict === undefined || verdict.answer === "yes" ? [] : verdict.reasons;
  const gaps = reads.verdict.answer === "yes" ? [] : reads.verdict.reasons;
  return (
    <Result
      text={unreviewed ?? `${ways.length === 0 ? endedText(from, folder) : done} ${UNCHECKED_WAYS}`}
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
