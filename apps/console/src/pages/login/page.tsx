/** The login. It appears at the address of the page that was asked for, and that page follows it. */

import { type ReactNode, useEffect, useState } from "react";
import { goTo } from "../../api/location.ts";
import { useOnce } from "../../api/queries.ts";
import { Page } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Failure, Loading, Notice } from "../../components/states.tsx";
import { hasDrafts } from "../../session/drafts.ts";
import { begin } from "../../session/lifetime.ts";
import { type LoginWay, sessions } from "../../session/store.ts";
import { offerAnswer } from "../setup/oidc-answer.ts";
import { Credentials } from "./credentials.tsx";
import { type Auth, finishOidc, type MfaRequirement, takeOidcLogin, type Wrapping } from "./methods.ts";
import { SecondFactors } from "./second-factors.tsx";
import "./login.css";

const Wrapped = lazy(() => import("./wrapped.tsx"), <Loading />);

const ENDINGS = {
  idle: "Your login ended because you were idle.",
  expired: "Your token has expired or was revoked.",
  logout: "You are logged out.",
};

export function LoginPage(): ReactNode {
  const [requirement, setRequirement] = useState<MfaRequirement>();
  const [wrapping, setWrapping] = useState<Wrapping>();
  const [firstWay, setFirstWay] = useState<LoginWay>();
  const accept = async (auth: Auth, way: LoginWay | undefined = firstWay): Promise<void> => {
    setFirstWay(way);
    if (auth.mfa_requirement) setRequirement(auth.mfa_requirement);
    else await begin(auth.client_token, auth, way);
  };

  const { mutate: returnFromProvider, ...oidc } = useOnce({
    mutationFn: async () => {
      const [answer, login] = [new URLSearchParams(location.search), takeOidcLogin()];
      goTo(login?.page ?? "/login", { replace: true });
      if (login === undefined) {
        offerAnswer(answer);
        throw new Error("This tab has not started that login. Log in again.");
      }
      await accept(await finishOidc(login, answer), { method: "oidc", mount: login.mount });
    },
  });
  useEffect(() => {
    if (location.pathname.endsWith("/oidc/callback")) returnFromProvider();
  }, [returnFromProvider]);

  if (oidc.isPending) return <Loading />;
  if (wrapping !== undefined) {
    return (
      <div className="card stack login">
        <Page title="A wrapped response">
          <Wrapped wrapping={wrapping} onClose={() => setWrapping(undefined)} />
        </Page>
      </div>
    );
  }
  return (
    <div className="card stack login">
      <Page title={requirement ? "Confirm that it is you" : "Log in"}>
        {sessions.ended && (
          <Notice tone="neutral">
            {ENDINGS[sessions.ended]} {hasDrafts() && "Log in again to continue your edit."}
          </Notice>
        )}
        <Failure error={oidc.error} />
        {requirement ? (
          <SecondFactors requirement={requirement} accept={accept} onCancel={() => setRequirement(undefined)} />
        ) : (
          <Credentials accept={accept} onWrapping={setWrapping} />
        )}
      </Page>
    </div>
  );
}
