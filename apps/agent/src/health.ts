/** The body of `/agent/v1/health`. */

export interface OutputStatus {
  readonly name: string;
  readonly written: boolean;
  readonly error: Error | undefined;
}

interface OutputHealth {
  readonly name: string;
  readonly state: "pending" | "current" | "failing";
  readonly error: string | undefined;
}

export interface Health {
  /** True if the agent has a token, and every sink and template is current. */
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

export function healthOf(login: LoginStatus, templates: readonly OutputStatus[]): Health {
  const outputs = [...login.sinks, ...templates];
  const ready = login.hasLoggedIn && outputs.every(({ written }) => written);
  return {
    healthy:
      ready && login.authenticated && login.error === undefined && outputs.every(({ error }) => error === undefined),
    ready,
    authenticated: login.authenticated,
    login_error: login.error?.message,
    sinks: login.sinks.map(outputHealth),
    templates: templates.map(outputHealth),
  };
}

function outputHealth({ name, written, error }: OutputStatus): OutputHealth {
  return { name, state: error === undefined ? (written ? "current" : "pending") : "failing", error: error?.message };
}
