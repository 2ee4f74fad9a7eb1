/**
 * Second factors that another service checks. A transaction may run several times, but a phone must ring once. The
 * transaction therefore ends with an `MfaQuestion`, the pipeline asks the service, and the next run finds the decision.
 */
import type { NeedResponse, SettingsOf } from "@strongroom/logical";
import { parseTemplate } from "@strongroom/policy";
import type { Identity } from "../identity.ts";
import { duo } from "./providers/duo.ts";
import { okta } from "./providers/okta.ts";
import { pingid } from "./providers/pingid.ts";
import type { Challenge, MfaProvider, ProviderFields } from "./providers/provider.ts";

export type ProviderType = "duo" | "okta" | "pingid";

export const MFA_PROVIDERS: Readonly<Record<ProviderType, MfaProvider>> = { duo, okta, pingid };

export interface ProviderMethod {
  readonly type: ProviderType;
  readonly id: string;
  /** Empty if it has none. */
  readonly name: string;
  /** A template for the person's name at the service. Empty: the entity's name. */
  readonly usernameFormat: string;
  readonly settings: SettingsOf<ProviderFields>;
}

interface Approval {
  readonly methodId: string;
  readonly username: string;
  readonly isApproved: boolean;
}

/** The decisions that one request has received. */
export type Approvals = readonly Approval[];

/** The services wait a minute for the person. */
const WAIT_MS = 75_000;

/** The request runs again with the decision of an MFA service. */
export class MfaQuestion implements NeedResponse {
  readonly kind = "need";
  readonly #method: ProviderMethod;
  readonly #person: Pick<Challenge, "username" | "passcode">;

  constructor(method: ProviderMethod, person: Pick<Challenge, "username" | "passcode">) {
    this.#method = method;
    this.#person = person;
  }

  /** Throws `LogicalError` if the service fails. */
  async ask(
    request: { readonly remoteAddress: string; readonly deadlineMs: number; readonly signal?: AbortSignal },
    { clock, timers }: Pick<Challenge, "clock" | "timers">,
  ): Promise<Approval> {
    const { id, type, settings } = this.#method;
    const limit = new AbortController();
    const cancel = timers.after(Math.min(WAIT_MS, request.deadlineMs - clock.monotonicMs()), () => limit.abort());
    const signal = request.signal === undefined ? limit.signal : AbortSignal.any([request.signal, limit.signal]);
    const challenge = { ...this.#person, remoteAddress: request.remoteAddress, signal, clock, timers };
    const isApproved = await MFA_PROVIDERS[type].approves(settings, challenge).finally(cancel);
    return { methodId: id, username: challenge.username, isApproved };
  }
}

/** What the services need to know of a login. */
export interface ApprovalLogin {
  readonly identity: Identity;
  readonly mountAccessor: string;
  readonly approvals: Approvals | undefined;
}

/**
 * Returns whether the service of an MFA method has approved the login, or the question if the request has not asked
 * it yet.
 */
export function isApproved(
  method: ProviderMethod,
  passcode: string,
  { identity, mountAccessor, approvals }: ApprovalLogin,
): boolean | MfaQuestion {
  const template = parseUsernameFormat(method.usernameFormat, mountAccessor);
  const parts = template.ok
    ? template.parts.map((part) => (typeof part === "string" ? part : part.resolve(identity.templates)))
    : [""];
  if (parts.some((part) => !part)) return false;
  const username = parts.join("");
  const approval = approvals?.find(({ methodId }) => methodId === method.id);
  if (approval === undefined) return new MfaQuestion(method, { username, passcode });
  return approval.isApproved && approval.username === username;
}

/** The templates of policies, and `{{entity.…}}` and `{{alias.…}}` for the entity and alias that log in. */
export function parseUsernameFormat(format: string, mountAccessor: string): ReturnType<typeof parseTemplate> {
  return parseTemplate(
    (format || "{{entity.name}}")
      .replace(/\{\{\s*entity\./g, "{{identity.entity.")
      .replace(/\{\{\s*alias\./g, `{{identity.entity.aliases.${mountAccessor}.`),
  );
}
