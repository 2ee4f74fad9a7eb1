/** A login at Okta's Authentication API, with its second factor, and the groups of the user. */
import { setTimeout as sleep } from "node:timers/promises";
import { checkedAddress } from "@strongroom/cloud/providers";
import { boundedWait, LogicalError, refused } from "@strongroom/logical";
import {
  allPages,
  type Json,
  linkedPage,
  OKTA,
  objectOf,
  objectsOf,
  ProviderApi,
  type ProviderCall,
  ProviderError,
  textOf,
} from "@strongroom/network/provider";
import type { Credentials } from "../common/external-password.ts";
import type { OktaConfig } from "./rows.ts";

/** The choice of a second factor. Without `totp` it is a push. */
export interface SecondFactor {
  readonly totp: string;
  readonly provider: string;
  /** The name under which the client asks for the number of a push. */
  readonly nonce: string;
}

export interface Verdict {
  readonly user: { readonly login: string; readonly groups: readonly string[] } | undefined;
  /** The reason, if there is no user. */
  readonly refusal: string;
}

interface Session {
  readonly config: OktaConfig;
  readonly signal: AbortSignal | undefined;
}

/** Okta limits the rate of each user's logins. */
type Login = Session & { readonly username: string };

interface Challenge {
  readonly factorId: string;
  readonly stateToken: unknown;
  readonly limit: AbortSignal;
}

/** Below the minute that clients wait by default. */
export const PUSH_LIMIT_MS = 55_000;
const POLL_MS = 500;
/** Also for a locked account, so that the answer does not tell which names exist. */
const REFUSED = "Okta has refused the login";
const EXPIRED = "the password has expired: change it at Okta";
const UNCONFIRMED = "the second factor was rejected, or not confirmed in time";
/** The meanings of the states of a transaction, and of the error codes that are a verdict on the user. */
const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  ["PASSWORD_EXPIRED", EXPIRED],
  ["MFA_ENROLL", "Okta requires a second factor: enroll one there"],
  ["MFA_REQUIRED", "the user has no such second factor: use a push of Okta Verify, or give totp"],
  ["MFA_CHALLENGE", UNCONFIRMED],
  // A wrong password, a wrong code, a locked user, and a code that was used before or is too old.
  ...["E0000004", "E0000068", "E0000069", "E0000082", "E0000083"].map((code) => [code, REFUSED] as const),
  ["E0000064", EXPIRED],
  // The transaction has expired.
  ["E0000011", UNCONFIRMED],
]);
const ACCEPTED: readonly unknown[] = ["SUCCESS", "PASSWORD_WARN"];
const BEFORE_FACTOR: readonly unknown[] = ["MFA_REQUIRED", "MFA_ENROLL"];

export class Okta {
  /** The numbers that users must choose in the pushes that this process waits for, by nonce. */
  readonly challenges: Map<string, number> = new Map();
  readonly #api = new ProviderApi({ ...OKTA, name: "Okta" });

  /** Without `factor`, the password is enough. Throws `LogicalError` if Okta gives no verdict. */
  async verify(session: Session, credentials: Credentials, factor: SecondFactor | undefined): Promise<Verdict> {
    const attempt = { ...session, username: credentials.username.toLowerCase() };
    const first = await this.#post(attempt, "", credentials);
    const refusal = await this.#refusal(attempt, first, session.config.bypassesMfa ? undefined : factor);
    if (refusal !== undefined) return { user: undefined, refusal };
    const { id, login } = userOf(first);
    return { user: { login, groups: await this.#groups(session, id) }, refusal: "" };
  }

  /** Takes a transaction to its end. Returns undefined if Okta admits the user. */
  async #refusal(login: Login, first: Json, factor: SecondFactor | undefined): Promise<string | undefined> {
    let { status } = first;
    if (factor === undefined && BEFORE_FACTOR.includes(status)) status = await this.#stateAfterFactor(login, first);
    else if (factor !== undefined && status === "MFA_REQUIRED") {
      const factors = factorsOf(first, factor);
      // Okta counts each wrong code, so a code goes to one authenticator only.
      if (factor.totp !== "" && factors.length > 1) return choiceAmong(factors);
      ({ status } = await this.#confirm(login, { transaction: first, factors }, factor));
    }
    return ACCEPTED.includes(status) ? undefined : (REFUSALS.get(status) ?? REFUSED);
  }

  /** Okta reports an expired password only after the second factor. Without an API token, nothing else can tell. */
  async #stateAfterFactor({ config, signal }: Session, transaction: Json): Promise<unknown> {
    if (config.apiToken === "") return "SUCCESS";
    const { status } = await this.#api.require(
      userCall(config, userOf(transaction).id, ""),
      boundedWait(signal).signal,
    );
    if (status === "ACTIVE") return "SUCCESS";
    return status === "PASSWORD_EXPIRED" ? status : "LOCKED_OUT";
  }

  /**
   * Returns the transaction after the second factor. A user may have several phones. Okta challenges one at a time, so each
   * gets a share of the wait. A rejected push ends the login.
   */
  async #confirm(
    login: Login,
    { transaction, factors }: { readonly transaction: Json; readonly factors: readonly Json[] },
    given: SecondFactor,
  ): Promise<Json> {
    const { stateToken } = transaction;
    let answer = transaction;
    for (const { id } of factors) {
      if (answer["status"] === "MFA_CHALLENGE") await this.#post(login, "/previous", { stateToken });
      const limit = AbortSignal.timeout(Math.floor(PUSH_LIMIT_MS / factors.length));
      answer = await this.#challenge(login, { factorId: textOf(id), stateToken, limit }, given);
      if (answer["status"] !== "MFA_CHALLENGE" || answer["factorResult"] === "REJECTED") break;
    }
    return answer;
  }

  /** Returns the transaction when one factor has a result, or at the limit. */
  async #challenge(login: Login, { factorId, stateToken, limit }: Challenge, given: SecondFactor): Promise<Json> {
    const { totp, nonce } = given;
    const path = `/factors/${encodeURIComponent(factorId)}/verify`;
    if (totp !== "") return this.#post(login, path, { stateToken, passCode: totp });
    // The call that sends a push also polls it, so a repetition sends no second one.
    const pollsOn = (error: unknown): Json => {
      if (!(error instanceof ProviderError && error.outcome === "unknown") || limit.aborted) throw error;
      return { status: "MFA_CHALLENGE", factorResult: "WAITING" };
    };
    try {
      for (;;) {
        const answer = await this.#post(login, path, { stateToken }).catch(pollsOn);
        if (answer["factorResult"] !== "WAITING" || limit.aborted) return answer;
        const { correctAnswer } = objectOf(embedded(objectOf(embedded(answer, "factor")), "challenge"));
        if (nonce !== "" && typeof correctAnswer === "number") this.challenges.set(nonce, correctAnswer);
        await sleep(POLL_MS);
      }
    } finally {
      this.challenges.delete(nonce);
    }
  }

  /** Returns the transaction. If Okta refuses the user with an error, its code stands for the state. */
  async #post({ config, signal, username }: Login, path: string, body: object): Promise<Json> {
    const call = { method: "POST", url: `${oktaAddress(config)}/api/v1/authn${path}`, body, quota: username };
    const answer = await this.#api.send(call, boundedWait(signal).signal);
    return REFUSALS.has(answer.code) ? { status: answer.code } : this.#api.bodyOf(answer);
  }

  async #groups({ config, signal }: Session, userId: string): Promise<readonly string[]> {
    if (config.apiToken === "") return [];
    const wait = boundedWait(signal);
    const names = await allPages("", async (query) => {
      const answer = await this.#api.send(userCall(config, userId, `/groups${query}`), wait.signal);
      if (answer.status !== 200) throw this.#api.failure(answer);
      return linkedPage(answer, ({ profile }) => textOf(objectOf(profile)["name"]));
    });
    return names.filter((name) => name !== "");
  }
}

/** Returns the address of the organization. Throws `LogicalError`. */
export function oktaAddress({ orgName, baseUrl, production }: OktaConfig): string {
  const domain = baseUrl || (production === false ? "oktapreview.com" : "okta.com");
  return checkedAddress(baseUrl.includes("://") ? baseUrl : `${orgName}.${domain}`, "base_url");
}

export function apiTokenOf({ apiToken }: OktaConfig): string {
  if (/^[!-~]*$/.test(apiToken)) return apiToken;
  throw refused("the mount's api_token has a blank or an invalid character");
}

function userCall(config: OktaConfig, userId: string, rest: string): ProviderCall {
  const url = `${oktaAddress(config)}/api/v1/users/${encodeURIComponent(userId)}${rest}`;
  return { method: "GET", url, headers: { authorization: `SSWS ${apiTokenOf(config)}` } };
}

function userOf(transaction: Json): { readonly id: string; readonly login: string } {
  const user = objectOf(embedded(transaction, "user"));
  const [id, login] = [textOf(user["id"]), textOf(objectOf(user["profile"])["login"])];
  if (id === "" || login === "") throw new LogicalError("external_error", "Okta's answer names no user");
  return { id, login };
}

function factorsOf(transaction: Json, { totp, provider }: SecondFactor): readonly Json[] {
  return objectsOf(embedded(transaction, "factors")).filter(
    (each) =>
      each["factorType"] === (totp === "" ? "push" : "token:software:totp") &&
      (each["status"] ?? "ACTIVE") === "ACTIVE" &&
      (provider === "" || each["provider"] === provider.toUpperCase() || each["id"] === provider),
  );
}

/** Names each authenticator by its provider, or by its ID if another one has the same provider. */
function choiceAmong(factors: readonly Json[]): string {
  const names = factors.map(({ provider, id }) =>
    factors.filter((other) => other["provider"] === provider).length === 1 ? provider : id,
  );
  return `the user has several authenticators: set provider to ${names.map(textOf).join(" or ").slice(0, 300)}`;
}

function embedded(resource: Json, name: string): unknown {
  return objectOf(resource["_embedded"])[name];
}
