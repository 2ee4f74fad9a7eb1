/** The body of `/agent/v1/health`. */

/**
 * - `pending`: not yet written.
 * - `current`: it has the newest value or a valid credential, and its command has run.
 * - `unverified`: the same, but the agent cannot learn whether the credential has ended early.
 * - `waiting`: a new value awaits `wait`, another template, its turn, or a restart that is left to the operator.
 * - `updating`: it has the new value, and its command is running.
 * - `stale`: its credential has ended, it keeps a value that was removed, or the cluster cannot confirm its value.
 * - `failing`: it cannot be rendered or written, or its command fails.
 */
type OutputState = "pending" | "current" | "unverified" | "waiting" | "updating" | "stale" | "failing";

export interface OutputStatus {
  readonly name: string;
  /** True once an application can start with it. */
  readonly written: boolean;
  readonly state: OutputState;
  /** The reason for `unverified`, `stale` and `failing`. */
  readonly error: Error | undefined;
}

interface OutputHealth {
  readonly name: string;
  readonly state: OutputState;
  readonly error: string | undefined;
}

export interface Health {
  /** True if the agent has a token, and every sink and template is current, unverified, waiting or updating. */
  readonly healthy: boolean;
  /** True once every sink and template has been written. It stays true during an outage. */
  readonly ready: boolean;
  readonly authenticated: boolean;
  readonly login_error: string | undefined;
  readonly sinks: readonly OutputHealth[];
  readonly templates: readonly OutputHealth[];
}

export interface LoginStatus {
  /** True after the first login, and without `auto_auth`. */
  readonly hasLoggedIn: boolean;
  readonly authenticated: boolean;
  readonly error: Error | undefined;
  readonly sinks: readonly OutputStatus[];
}

const HEALTHY: readonly OutputState[] = ["current", "unverified", "waiting", "updating"];

/** With `hasResumed`, the outputs of an earlier run make the agent ready without a login. */
export function healthOf(login: LoginStatus, templates: readonly OutputStatus[], hasResumed: boolean): Health {
  const outputs = [...login.sinks, ...templates];
  const ready = (login.hasLoggedIn || (hasResumed && outputs.length > 0)) && outputs.every(({ written }) => written);
  return {
    healthy:
      ready &&
      login.authenticated &&
      login.error === undefined &&
      outputs.every(({ state }) => HEALTHY.includes(state)),
    ready,
    authenticated: login.authenticated,
    login_error: login.error?.message,
    sinks: login.sinks.map(outputHealth),
    templates: templates.map(outputHealth),
  };
}

function outputHealth({ name, state, error }: OutputStatus): OutputHealth {
  return { name, state, error: error?.message };
}
