/** One ceremony, live: what it approves, who has given a share, and its end. */

import type { Ceremony } from "@strongroom/workflows/responses";
import { SearchX } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { Link, Redirect } from "wouter";
import { useSealStatus } from "../../api/node.ts";
import { request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Empty, Failure, Loading, Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { useWhileTrue } from "../../components/while-true.ts";
import { useSession } from "../../session/store.ts";
import {
  areOpen,
  isRunning,
  type Member,
  nameOf,
  readChallenge,
  submit,
  TITLES,
  useCeremony,
  useMembers,
  useRekeyPath,
} from "./api.ts";
import { RootToken } from "./handout.tsx";
import { keep, useKept } from "./kept.ts";
import { Outcome } from "./outcome.tsx";
import { Asker, CRUMBS, Invitation, Nodes, Seat, Tally } from "./parts.tsx";
import { Proposal } from "./proposal.tsx";
import { decodeRootToken } from "./share.ts";
import { ShareForm } from "./share-form.tsx";

/** The response to a share. That to the last one of a rekey has the new shares. */
interface Answer {
  readonly keys_base64?: readonly string[];
  readonly complete?: boolean;
}

export function Room({ id }: { readonly id: string }): ReactNode {
  const { ceremony, error } = useCeremony(id);
  const { password } = useKept();
  const isVoid = ceremony === null || (ceremony !== undefined && !isRunning(ceremony) && ceremony.state !== "complete");
  useEffect(() => {
    if (isVoid && password?.id === id) keep({ password: undefined });
  }, [isVoid, password, id]);
  if (ceremony === undefined) return error ? <Failure error={error} /> : <Loading />;
  if (ceremony === null) return <Missing />;
  return (
    <>
      {error && <Notice tone="warn">This page is not live. Reconnecting…</Notice>}
      {ceremony.kind === "unseal" ? <UnsealRoom ceremony={ceremony} /> : <Live ceremony={ceremony} members={[]} />}
    </>
  );
}

export function Missing(): ReactNode {
  return (
    <Empty icon={SearchX} title="There is no such ceremony" action={<Link href="/ceremony">Ceremonies</Link>}>
      It has ended, or the link is incomplete. Ask the person who sent it for a new one.
    </Empty>
  );
}

function UnsealRoom({ ceremony }: { readonly ceremony: Ceremony }): ReactNode {
  const members = useMembers(ceremony);
  const [opened, setOpened] = useState<true>();
  if (!opened && ceremony.state === "complete" && areOpen(members)) setOpened(true);
  const isStillOpen = useWhileTrue(opened, useSealStatus().data, ({ sealed }) => !sealed);
  if (opened && !isStillOpen) return <Redirect to="/ceremony/unseal" replace />;
  return <Live ceremony={ceremony} members={members} />;
}

function Live({ ceremony, members }: { readonly ceremony: Ceremony; readonly members: readonly Member[] }): ReactNode {
  const { id, kind, state, nonce } = ceremony;
  const isOpen = isRunning(ceremony);
  const mayCancel = useSession() !== undefined && isOpen && kind !== "unseal";
  return (
    <Page
      title={TITLES[kind]}
      crumbs={useSealStatus().data?.sealed ? [] : CRUMBS}
      actions={mayCancel && <Cancel kind={kind} />}
    >
      <NewToken ceremony={ceremony} />
      <div className="room">
        <Card>
          <Asker name={ceremony.cluster_name} />
          {isOpen ? <Turn key={nonce} ceremony={ceremony} /> : <Outcome kind={kind} state={state} members={members} />}
        </Card>
        <div className="stack">
          <Custodians ceremony={ceremony} />
          <Nodes members={members} />
        </div>
        {isOpen && <Invitation page={id} words={["ceremony", "join", id]} />}
      </div>
    </Page>
  );
}

/** The custodian's part in the current phase. */
function Turn({ ceremony }: { readonly ceremony: Ceremony }): ReactNode {
  const { id, kind, nonce, settings } = ceremony;
  const isVerifying = ceremony.state === "verifying";
  const [hasGiven, setGiven] = useState(useKept().givenTo === id && !isVerifying);
  const rekeyPath = `${useRekeyPath()}/${isVerifying ? "verify" : "update"}`;
  const give = async (key: string): Promise<void> => {
    const path = { unseal: "sys/unseal", "generate-root": "sys/generate-root/update", rekey: rekeyPath }[kind];
    const old = kind === "rekey" && !isVerifying ? await readChallenge().catch(() => undefined) : undefined;
    const { keys_base64: shares, complete } = await submit<Answer>(path, { key, ...(kind !== "unseal" && { nonce }) });
    setGiven(true);
    if (shares === undefined) return;
    const validity = settings.require_verification ? "verified" : complete ? "valid" : "unknown";
    const isEncrypted = Boolean(settings.pgp_fingerprints?.length);
    const newShares = { shares, labels: [], threshold: settings.secret_threshold ?? 0, isEncrypted, validity } as const;
    keep({ newShares: { ...newShares, rekey: { id, oldGeneration: old?.generation } } });
  };
  return (
    <>
      {isVerifying ? (
        <div className="stack tight">
          <h2>Confirm your new share</h2>
          <p>
            The new shares exist. Enter the one that you have just received, to prove that you have it. Keep your old
            share until this ceremony is complete.
          </p>
        </div>
      ) : (
        <Proposal kind={kind} settings={settings} />
      )}
      {hasGiven ? (
        <>
          <Notice tone="good">
            <strong>Your share was accepted.</strong>
            <p>This page follows the other custodians as they give theirs.</p>
          </Notice>
          <div>
            <Button onClick={() => setGiven(false)}>Give another share</Button>
          </div>
        </>
      ) : (
        <ShareForm
          verb={isVerifying ? "Confirm my new share" : "Give my share"}
          give={give}
          {...(isVerifying && { label: "Your new key share" })}
          {...(kind === "rekey" && !isVerifying && { ifUnanswered: LOST_SHARES })}
        />
      )}
    </>
  );
}

const LOST_SHARES =
  "If yours was the last share, the new shares may have been lost on their way here. Keep your share, and tell the person who started the ceremony.";

function Custodians({ ceremony }: { readonly ceremony: Ceremony }): ReactNode {
  const { custodians, progress, required, state, wrong_shares: wrong } = ceremony;
  const missing = isRunning(ceremony) ? "Waiting" : state === "complete" ? "Not needed" : "No share";
  return (
    <Card title="Custodians">
      <Tally
        given={progress}
        required={required}
        what={state === "verifying" ? "new shares confirmed" : "shares given"}
      />
      <ul className="seats" aria-label="Custodians">
        {custodians.map((each) => (
          <Seat key={each.share} name={nameOf(each)} isDone={each.given_at !== ""} time={each.given_at}>
            {each.given_at === "" ? missing : "Gave a share"}
          </Seat>
        ))}
      </ul>
      {wrong > 0 && (
        <Notice tone="warn">
          <p>
            {wrong === 1 ? "1 wrong share was refused" : `${wrong} wrong shares were refused, the last`}{" "}
            <Ago time={ceremony.wrong_share_at} />.
          </p>
        </Notice>
      )}
    </Card>
  );
}

/** Shows the generated token to the tab that can read it. */
function NewToken({ ceremony }: { readonly ceremony: Ceremony }): ReactNode {
  const { password } = useKept();
  const encoded = ceremony.result.encoded_token;
  if (encoded !== undefined && ceremony.settings.pgp_fingerprints?.length) {
    return (
      <Card title="Root token, encrypted to the PGP key">
        <Value name="the encrypted token" text={encoded} masked />
      </Card>
    );
  }
  if (password?.id !== ceremony.id) return null;
  if (encoded === undefined) return <Notice>Keep this tab open. Only this tab can read the new token.</Notice>;
  return (
    <RootToken token={decodeRootToken(encoded, password.otp)}>
      <div>
        <Button look="primary" onClick={() => keep({ password: undefined })}>
          I have saved the token
        </Button>
      </div>
    </RootToken>
  );
}

function Cancel({ kind }: Pick<Ceremony, "kind">): ReactNode {
  const rekeyPath = useRekeyPath();
  const path = kind === "rekey" ? `${rekeyPath}/init` : "sys/generate-root/attempt";
  const target = rekeyPath === "sys/rekey" || kind !== "rekey" ? [] : ["-target=recovery"];
  if (!useRules("").may(path, "sudo")) return null;
  return (
    <ActionButton
      verb="End the ceremony"
      title="End this ceremony?"
      dangerous
      command={["operator", kind, ...target, "-cancel"]}
      run={() => request({ operation: "delete", path, namespace: "" })}
    >
      <p>The shares that were given so far are discarded. The current key shares stay valid.</p>
    </ActionButton>
  );
}
