import { CircleSlash, Download } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useSealStatus } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { download } from "../../components/download.tsx";
import { Checkbox, Form } from "../../components/form.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Empty, Notice } from "../../components/states.tsx";
import { nameOf, POLL_MS, readChallenge, useCeremony, useClusterName } from "./api.ts";
import { keep, type NewShares, type Rekey } from "./kept.ts";

const ADVICE: Readonly<Record<NewShares["validity"], string>> = {
  valid: "Give each share to its custodian alone, and keep no copy.",
  verified: "Give each share to its custodian alone. The old shares stay valid until enough new ones are confirmed.",
  unknown:
    "The cluster could not confirm the change. Keep the old and the new shares until one set has unsealed a node.",
};

const NEEDED: Readonly<Record<NewShares["validity"], string>> = {
  valid: "are needed from now on",
  verified: "will be needed once they are confirmed",
  unknown: "are needed if they have taken effect",
};

/** Shows new shares until the user confirms that they are saved, or their rekey has ended without them. */
export function Handout(newShares: NewShares): ReactNode {
  const { validity, rekey } = newShares;
  return validity === "verified" && rekey ? <Unconfirmed {...newShares} rekey={rekey} /> : <Shares {...newShares} />;
}

function Unconfirmed({ rekey, ...newShares }: NewShares & { readonly rekey: Rekey }): ReactNode {
  const { ceremony } = useCeremony(rekey.id);
  const state = ceremony === null ? "interrupted" : ceremony?.state;
  // The last confirmation may have taken effect before the leader was lost. Only the generation tells.
  const isInDoubt = state === "interrupted" || state === "failed";
  const now = useLoad(["generation"], readChallenge, { enabled: isInDoubt, everyMs: POLL_MS }).data;
  const isUnchanged = now !== undefined && now.generation === rekey.oldGeneration;
  if (state === "cancelled" || state === "expired" || isUnchanged) return <VoidShares />;
  const validity = state === "complete" ? "valid" : isInDoubt ? "unknown" : "verified";
  const labels = ceremony?.custodians.map(({ label }) => label) ?? [];
  return <Shares {...newShares} rekey={rekey} validity={validity} labels={labels} />;
}

function VoidShares(): ReactNode {
  const action = <Button onClick={() => keep({ newShares: undefined })}>Continue</Button>;
  return (
    <div role="alert">
      <Empty icon={CircleSlash} tone="bad" title="The new shares are not valid" action={action}>
        The ceremony has ended before they were confirmed, and has changed nothing. Keep the old shares, and delete each
        new one that was saved.
      </Empty>
    </div>
  );
}

function Shares({ shares, labels, threshold, isEncrypted, validity, rootToken, rekey }: NewShares): ReactNode {
  const [isSaved, setSaved] = useState(false);
  const cluster = useClusterName() ?? "cluster";
  // The file of a new share must not replace that of the old one, which may stay valid.
  const stem = rekey ? `${cluster}-rekey-${rekey.id.slice(0, 8)}` : cluster;
  const what = useSealStatus().data?.recovery_seal ? "recovery keys" : "key shares";
  return (
    <Page title={`Save the ${what}`} lead={`${threshold} of these ${shares.length} ${NEEDED[validity]}.`}>
      <Form className="stack narrow" onSubmit={() => keep({ newShares: undefined })}>
        <Notice tone="warn">
          <strong>They are shown only once, and only in this tab.</strong>
          <p>{ADVICE[validity]}</p>
        </Notice>
        <Card title={`New ${what}`} flush>
          <ul className="handout">
            {shares.map((share, i) => {
              const name = nameOf({ share: i + 1, label: labels[i] ?? "" });
              return (
                <li key={share}>
                  <strong>{name}</strong>
                  <Value name={`the share of ${name}`} text={share} masked />
                  <Button
                    look="quiet"
                    icon={Download}
                    label={`Download the share of ${name}`}
                    onClick={() => download(`${stem}-share-${i + 1}.txt`, share)}
                  />
                </li>
              );
            })}
          </ul>
        </Card>
        {isEncrypted && (
          <Notice>
            <p>
              Each share is encrypted to a PGP key. Its custodian decrypts it with <code>base64 -d | gpg -d</code>.
            </p>
          </Notice>
        )}
        {rootToken !== undefined && <RootToken token={rootToken} />}
        <div className="row">
          <div className="grow">
            <Checkbox
              label={rootToken === undefined ? "Every share is saved" : "Every share and the root token are saved"}
              checked={isSaved}
              onChange={setSaved}
            />
          </div>
          <SubmitButton disabled={!isSaved}>Continue</SubmitButton>
        </div>
      </Form>
    </Page>
  );
}

export function RootToken({ token, children }: { readonly token: string; readonly children?: ReactNode }): ReactNode {
  return (
    <Card title="Root token">
      <p className="muted">This login may do everything and never expires. Revoke it when its work is done.</p>
      <div className="boxed">
        <Value name="the root token" text={token} masked />
      </div>
      {children}
    </Card>
  );
}
