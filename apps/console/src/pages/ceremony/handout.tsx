import type { Ceremony } from "@strongroom/workflows/responses";
import { Download } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useSealStatus } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { download } from "../../components/download.tsx";
import { Checkbox, Form } from "../../components/form.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { look, nameOf, useClusterName } from "./api.ts";
import { keep, type NewShares } from "./kept.ts";

const VALIDITY: Readonly<Record<NewShares["validity"], string>> = {
  valid: "Give each share to its custodian alone, and keep no copy.",
  verified: "Give each share to its custodian alone. The old shares stay valid until enough new ones are confirmed.",
  unknown:
    "The cluster could not confirm the change. Keep the old and the new shares until one set has unsealed a node.",
};

/** Shows new shares until the user confirms that they are saved. */
export function Handout({
  shares,
  labels,
  threshold,
  isEncrypted,
  validity,
  rootToken,
  ceremonyId,
}: NewShares): ReactNode {
  const rekey = useLoad(["new-custodians"], (signal) => look<Ceremony>(`sys/ceremony/${ceremonyId}`, signal), {
    enabled: validity === "verified",
  });
  const [isSaved, setSaved] = useState(false);
  const cluster = useClusterName() ?? "cluster";
  const what = useSealStatus().data?.recovery_seal ? "recovery keys" : "key shares";
  return (
    <Page title={`Save the ${what}`} lead={`${threshold} of these ${shares.length} are needed from now on.`}>
      <Form className="stack narrow" onSubmit={() => keep({ newShares: undefined })}>
        <Notice tone="warn">
          <strong>They are shown only once, and only in this tab.</strong>
          <p>{VALIDITY[validity]}</p>
        </Notice>
        <Card title={`New ${what}`} flush>
          <ul className="handout">
            {shares.map((share, i) => {
              const name = nameOf({ share: i + 1, label: labels[i] ?? rekey.data?.custodians[i]?.label ?? "" });
              return (
                <li key={share}>
                  <strong>{name}</strong>
                  <Value name={`the share of ${name}`} text={share} masked />
                  <Button
                    look="quiet"
                    icon={Download}
                    label={`Download the share of ${name}`}
                    onClick={() => download(`${cluster}-share-${i + 1}.txt`, share)}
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
