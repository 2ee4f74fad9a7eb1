/** An unseal begins with its first share, and only a custodian who has given one learns its id and the names of the others. */
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import type { SealStatus } from "../../api/node.ts";
import { Card, Page } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { useWhileTrue } from "../../components/while-true.ts";
import { type Member, submit, TITLES, useClusterName } from "./api.ts";
import { keep } from "./kept.ts";
import { Outcome } from "./outcome.tsx";
import { Asker, CRUMBS, Invitation, Nodes, Tally } from "./parts.tsx";
import { Proposal } from "./proposal.tsx";
import { ShareForm } from "./share-form.tsx";

interface Answer {
  readonly sealed: boolean;
  readonly ceremony_id?: string;
  readonly members?: readonly Member[];
}

export function Unseal({ status }: { readonly status: SealStatus & { readonly unseal_problem?: string } }): ReactNode {
  const name = useClusterName();
  const [wasSealed] = useState(status.sealed);
  const [last, setAnswer] = useState<Answer>();
  // A restart seals the node, and discards the shares that it has collected.
  const answer = useWhileTrue(last, status, (now, { sealed }) => !now.sealed || (sealed && now.progress > 0));
  const give = async (key: string): Promise<void> => {
    const given = await submit<Answer>("sys/unseal", { key, members: true });
    if (given.ceremony_id === undefined) return setAnswer(given);
    keep({ givenTo: given.ceremony_id });
    goTo(`/ceremony/${given.ceremony_id}`, { replace: true });
  };
  const isDone = !status.sealed && (wasSealed || answer?.members !== undefined);
  return (
    <Page title={TITLES.unseal} crumbs={status.sealed ? [] : CRUMBS}>
      {status.unseal_problem && <Notice tone="warn">{status.unseal_problem}</Notice>}
      <div className="room">
        <Card>
          <Asker name={name} />
          {isDone ? (
            <Outcome kind="unseal" state="complete" members={answer?.members ?? []} />
          ) : (
            <>
              <Proposal kind="unseal" />
              {!status.sealed && <Notice>This node is open already. Your share helps to open the others.</Notice>}
              {answer !== undefined && <Notice tone="good">Your share was accepted.</Notice>}
              <ShareForm verb="Give my share" give={give} />
            </>
          )}
        </Card>
        <div className="stack">
          {status.sealed && (
            <Card title="Custodians">
              <Tally given={status.progress} required={status.t} what="shares given" />
              <p className="muted">You see their names and the nodes once you have given your share.</p>
            </Card>
          )}
          <Nodes members={answer?.members ?? []} />
        </div>
        {!isDone && <Invitation page="unseal" words={["ceremony", "start", "unseal"]} />}
      </div>
    </Page>
  );
}
