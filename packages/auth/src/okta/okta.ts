/** A login at Okta's Authentication API, with its second factor, and the groups of the user. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  allPages,
  checkedAddress,
  type Json,
  linkedPage,
  objectOf,
  objectsOf,
  ProviderApi,
  textOf,
} from "@strongroom/cloud/providers";
import { boundedWait, LogicalError } from "@strongroom/logical";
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

interface Challenge {
  readonly factorId: string;
  readonly stateToken: unknown;
  readonly limit: AbortSignal;
}

/** Below the minute that clients wait by default. */
const PUSH_LIMIT_MS = 55_000;
const POLL_MS = 500;
/** Also for a locked account, so that the answer does not tell which names exist. */
const REFUSED = "Okta has refused the login";
const REFUSALS: ReadonlyMap<unknown, string> = new Map([
  ["PASSWORD_EXPIRED", "the password has expired: change it at Okta"],
  ["MFA_ENROLL", "Okta requires a second factor: enroll one there"],
  ["MFA_REQUIRED", "the user has no such second factor: use a push of Okta Verify, or give totp"],
  ["MFA_CHALLENGE", "the second factor was rejected, or not confirmed in time"],
]);

export class Okta {
  /** The numbers that users must choose in the pushes that this process waits for, by nonce. */
  readonly challenges: Map<string, number> = new Map();
  readonly #api = new ProviderApi({ name: "Okta" });

  /** Without `factor`, the password is enough. Throws `LogicalError` if Okta gives no verdict. */
  async verify(session: Session, credentials: Credentials, factor: SecondFactor | undefined): Promise<Verdict> {
    const first = await this.#post(session, "", credentials);
    const needsFactor = factor !== undefined && !session.config.bypassesMfa;
    const { status } =
      needsFactor && first["status"] === "MFA_REQUIRED" ? await this.#confirm(session, first, factor) : first;
    const accepted: readonly unknown[] = [
      "SUCCESS",
      "PASSWORD_WARN",
      ...(needsFactor ? [] : ["MFA_REQUIRED", "MFA_ENROLL"]),
    ];
    if (!accepted.includes(status)) return { user: undefined, refusal: REFUSALS.get(status) ?? REFUSED };
    const { id, profile } = objectOf(embedded(first, "user"));
    const login = textOf(objectOf(profile)["login"]);
    if (textOf(id) === "" || login === "") throw new LogicalError("external_error", "Okta's answer names no user");
    return { user: { login, groups: await this.#groups(session, textOf(id)) }, refusal: "" };
  }

  /**
   * Returns the transaction after the second factor. A user may have several phones or authenticators. Okta challenges one at
   * a time, so each gets a share of the wait. A rejected push ends the login.
   */
  async #confirm(session: Session, transaction: Json, given: SecondFactor): Promise<Json> {
    const { totp, provider } = given;
    const factors = objectsOf(embedded(transaction, "factors")).filter(
      (each) =>
        each["factorType"] === (totp === "" ? "push" : "token:software:totp") &&
        (each["status"] ?? "ACTIVE") === "ACTIVE" &&
        (provider === "" || each["provider"] === provider.toUpperCase()),
    );
    const { stateToken } = transaction;
    let answer = transaction;
    for (const { id } of factors) {
      if (answer["status"] === "MFA_CHALLENGE") await this.#post(session, "/previous", { stateToken });
      const limit = AbortSignal.timeout(Math.floor(PUSH_LIMIT_MS / factors.length));
      answer = await this.#challenge(session, { factorId: textOf(id), stateToken, limit }, given);
      if (answer["status"] === "SUCCESS" || answer["factorResult"] === "REJECTED") break;
    }
    return answer;
  }

  /** Returns the transaction when one factor has a result, or at the limit. */
  async #challenge(
    session: Session,
    { factorId, stateToken, limit }: Challenge,
    { totp, nonce }: SecondFactor,
  ): Promise<Json> {
    const path = `/factors/${encodeURIComponent(factorId)}/verify`;
    const body = { stateToken, ...(totp !== "" && { passCode: totp }) };
    try {
      for (;;) {
        const answer = await this.#post(session, path, body);
        if (answer["factorResult"] !== "WAITING" || limit.aborted) return answer;
        const { correctAnswer } = objectOf(embedded(objectOf(embedded(answer, "factor")), "challenge"));
        if (nonce !== "" && typeof correctAnswer === "number") this.challenges.set(nonce, correctAnswer);
        await sleep(POLL_MS);
      }
    } finally {
      this.challenges.delete(nonce);
    }
  }

  /** Returns the transaction, which is empty if Okta refuses the password or the code. */
  async #post({ config, signal }: Session, path: string, body: object): Promise<Json> {
    const url = `${oktaAddress(config)}/api/v1/authn${path}`;
    const answer = await this.#api.send({ method: "POST", url, body }, boundedWait(signal).signal);
    return answer.status === 401 || answer.status === 403 ? {} : this.#api.bodyOf(answer);
  }

  async #groups({ config, signal }: Session, userId: string): Promise<readonly string[]> {
    if (config.apiToken === "") return [];
    const url = `${oktaAddress(config)}/api/v1/users/${encodeURIComponent(userId)}/groups`;
    const [headers, wait] = [{ authorization: `SSWS ${config.apiToken}` }, boundedWait(signal)];
    const names = await allPages("", async (query) => {
      const answer = await this.#api.send({ method: "GET", url: url + query, headers }, wait.signal);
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

function embedded(resource: Json, name: string): unknown {
  return objectOf(resource["_embedded"])[name];
}
