import { type Metrics, StrongroomError } from "@strongroom/runtime";
import type { Target } from "../endpoint/target.ts";

/** The paths of auth methods that check a credential. The other open ones, such as a poll, fail in normal use. */
const LOGIN_PATH = /^(?:login|cel\/login|oidc\/callback)(?:\/|$)/;

/** Returns the type of the auth method that a request logs in to, `mfa` for a second factor, or undefined. */
export function loginMethodOf(target: Target | undefined): string | undefined {
  if (target?.kind === "engine") return LOGIN_PATH.test(target.below) ? target.engine.entry.type : undefined;
  return target?.path === "sys/mfa/validate" ? "mfa" : undefined;
}

export function countFailedLogin(metrics: Metrics, method: string, error: unknown): void {
  // A Kerberos client sends its ticket only after this challenge.
  if (error instanceof StrongroomError && error.code === "negotiation_required") return;
  metrics
    .counter(
      "strongroom_login_failures_total",
      "Failed logins, by type of auth method; mfa stands for a second factor.",
      { method },
    )
    .add();
}
