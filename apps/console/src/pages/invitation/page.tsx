/** The page of an invitation's link. It needs no login, and only its form spends the link. */
import { type ReactNode, useState, useSyncExternalStore } from "react";
import { Link } from "wouter";
import { goTo } from "../../api/location.ts";
import { useLoad, useOnce } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { LinkButton, SubmitButton } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { Form, TextField } from "../../components/form.tsx";
import { Page } from "../../components/layout.tsx";
import { NewPassword } from "../../components/new-password.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { begin, end } from "../../session/lifetime.ts";
import { sessions } from "../../session/store.ts";
import { giveSecondFactors, logInWithPassword } from "../login/methods.ts";
import type { SectionProps } from "../section-props.ts";
import "../login/login.css";

interface Offer {
  readonly name: string;
  readonly mount: string;
  readonly invited_by: string;
  readonly second_factors: readonly Readonly<Record<"barcode" | "issuer" | "key" | "method_id", string>>[];
}

export default function InvitationPage({ path: name }: SectionProps): ReactNode {
  const secret = useSyncExternalStore(onHashChange, () => location.hash.slice(1));
  const send = <T,>(step: "accept" | "lookup", body: object = {}) =>
    write<T>(`identity/invitation/${name}/${step}`, { secret, ...body }, { token: "" });
  const offer = useLoad(["invitation", name, secret], () => send<Offer>("lookup"));
  return (
    <div className="card stack login">
      <Page title="Your invitation">
        <Loaded query={offer}>
          {(data) => <Acceptance key={secret} offer={data} accept={(body) => send("accept", body)} />}
        </Loaded>
        {offer.isError && <Link href="/login?with=userpass">Log in</Link>}
      </Page>
    </div>
  );
}

function onHashChange(listener: () => void): () => void {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}

interface AcceptanceProps {
  readonly offer: Offer;
  readonly accept: (body: object) => Promise<unknown>;
}

function Acceptance({ offer, accept }: AcceptanceProps): ReactNode {
  const { name, mount, invited_by: inviter, second_factors: factors } = offer;
  const [password, setPassword] = useState("");
  const [codes, setCodes] = useState<Readonly<Record<string, string>>>({});
  const [isSet, setSet] = useState(false);
  const run = useOnce({
    mutationFn: async () => {
      const passcodes = new Map(factors.map(({ method_id: id }) => [id, codes[id]?.replaceAll(" ", "") ?? ""]));
      const keys = Object.fromEntries(factors.map(({ method_id: id, key }) => [id, key]));
      await accept({ password, totp_keys: keys, passcodes: Object.fromEntries(passcodes) });
      setSet(true);
      sessions.lastWay = { method: "userpass", mount };
      const first = await logInWithPassword({ mount, username: name, password });
      const pending = first.mfa_requirement;
      const auth = pending ? await giveSecondFactors(pending.mfa_request_id, passcodes) : first;
      if (sessions.current !== undefined) end("logout");
      goTo("/", { replace: true });
      await begin(auth.client_token, auth, { method: "userpass", mount });
    },
  });

  // The login may need a factor that an invitation cannot enrol, such as a push message.
  if (isSet && run.isError) {
    return (
      <>
        <Notice tone="good">Your password is set. Log in as {name} to continue.</Notice>
        <LinkButton look="primary" href="/login?with=userpass" replace text="Log in" />
      </>
    );
  }
  return (
    <Form onSubmit={run.mutate}>
      <p>
        You are invited by {inviter} to log in as <strong>{name}</strong>.
      </p>
      {sessions.current !== undefined && !isSet && (
        <Notice tone="warn">This browser is logged in as {sessions.current.name}. Accepting ends that login.</Notice>
      )}
      <NewPassword label="Password" username={name} value={password} onChange={setPassword} autoFocus />
      {factors.map(({ method_id: id, issuer, barcode, key }) => (
        <div key={id} className="stack">
          <p>Your login needs a second factor. Add {issuer} to an authenticator app, by the picture or by the key.</p>
          {barcode !== "" && (
            <div>
              <img alt={`QR code for ${issuer}`} src={`data:image/png;base64,${barcode}`} />
            </div>
          )}
          <Value masked name="the key" text={key} />
          <TextField
            label={`Code for ${issuer}`}
            inputMode="numeric"
            autoComplete="one-time-code"
            required
            value={codes[id] ?? ""}
            onChange={(code) => setCodes({ ...codes, [id]: code })}
          />
        </div>
      ))}
      <Failure error={run.error} />
      <SubmitButton busy={run.isPending}>Set password and log in</SubmitButton>
    </Form>
  );
}
