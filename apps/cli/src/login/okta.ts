/** Logs in at Okta, and shows the number that a push of Okta Verify asks for. */
import { randomUUID } from "node:crypto";
import { display } from "../output/output.ts";
import { pause } from "../wait.ts";
import { credentialLogin } from "./credential-login.ts";
import type { LoginMethod } from "./login-method.ts";

/** Each request has a new connection, and only one worker of the node knows the number. */
const POLL_MS = 250;

export const oktaLogin: LoginMethod = (context, login) => {
  const { api, mount } = login;
  const nonce = randomUUID();
  const showNumber = async (signal: AbortSignal): Promise<void> => {
    for (await pause(POLL_MS, signal); !signal.aborted; await pause(POLL_MS, signal)) {
      const answer = await api.send({ method: "GET", path: `${mount}/verify/${nonce}`, signal }).catch(() => undefined);
      const number = answer?.json?.data?.["correct_answer"];
      if (number !== undefined)
        return context.terminal.error(`In Okta Verify, choose the number ${display(number)}.\n`);
    }
  };
  return credentialLogin(context, { ...login, extra: { nonce }, meanwhile: showNumber });
};
