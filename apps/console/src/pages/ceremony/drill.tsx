/** A custodian proves that a share still exists. The share stays in the browser, which signs a challenge. */

import { type ReactNode, useState } from "react";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, read } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Card, Page } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import { CUSTODIANS, nameOf, PROOF, readChallenge, submit, useClusterName } from "./api.ts";
import { Asker, CRUMBS, Invitation, Seat, Tally } from "./parts.tsx";
import { parseShare, proveShare } from "./share.ts";
import { ShareForm } from "./share-form.tsx";

interface Custody {
  readonly secret_threshold: number;
  readonly custodians: readonly { readonly share: number; readonly label: string; readonly proven_at: string }[];
  /** The number of the share that was just proven. */
  readonly share?: number;
}

const RECENT_DAYS = 90;
const DAY_MS = 86_400_000;

export function Drill(): ReactNode {
  const name = useClusterName();
  const [proven, setProven] = useState<Custody>();
  const isLoggedIn = useSession() !== undefined;
  const enabled = useRules("").may(CUSTODIANS, "read") && isLoggedIn;
  const status = useLoad([CUSTODIANS], (signal) => read<Custody>(CUSTODIANS, { namespace: "", signal }), {
    enabled,
    everyMs: 5000,
  });
  const give = async (share: string): Promise<void> => {
    setProven(undefined);
    const challenge = await readChallenge();
    const proof = await proveShare(parseShare(share), challenge).catch(() => {
      throw new Error("This browser cannot check a share. Update it, or use the command on this page.");
    });
    setProven((await submit<Envelope<Custody>>(PROOF, proof)).data);
  };
  const custody = status.data ?? proven;
  const own = proven?.custodians.find(({ share }) => share === proven.share);
  return (
    <Page title="Check a key share" crumbs={CRUMBS}>
      <div className="room">
        <Card>
          <Asker name={name} />
          <div className="stack tight">
            <h2>This is a drill</h2>
            <p>It proves that you still have your share. The share stays on this device, and nothing is opened.</p>
          </div>
          {own !== undefined && (
            <Notice tone="good">
              <strong>Your share is valid.</strong>
              <p>It is recorded as checked for {nameOf(own)}.</p>
            </Notice>
          )}
          {isSecureContext ? (
            <ShareForm verb="Check my share" give={give} />
          ) : (
            <Notice tone="warn">
              A browser can check a share only over HTTPS. Use the command on this page instead.
            </Notice>
          )}
        </Card>
        <div className="stack">{custody !== undefined && <Readiness {...custody} />}</div>
        <Invitation page="drill" words={["ceremony", "drill"]} />
      </div>
    </Page>
  );
}

function Readiness({ custodians, secret_threshold: threshold }: Custody): ReactNode {
  const recent = custodians.filter(({ proven_at }) => Date.now() - Date.parse(proven_at) < RECENT_DAYS * DAY_MS);
  const spare = recent.length - threshold;
  return (
    <Card title="Custodians">
      <Tally given={recent.length} required={custodians.length} what={`checked in the last ${RECENT_DAYS} days`} />
      <ul className="seats" aria-label="Custodians">
        {custodians.map((each) => (
          <Seat key={each.share} name={nameOf(each)} isDone={recent.includes(each)} time={each.proven_at}>
            {each.proven_at === "" ? "Never checked" : "Checked"}
          </Seat>
        ))}
      </ul>
      <Notice tone={spare > 0 ? "good" : "warn"}>
        {spare > 0 && `Enough shares remain even if ${spare} of the checked ones ${spare === 1 ? "is" : "are"} lost.`}
        {spare === 0 && "Just enough shares are checked. None of them may be lost."}
        {spare < 0 && `${-spare} more must be checked to know that enough shares exist.`}
      </Notice>
    </Card>
  );
}
