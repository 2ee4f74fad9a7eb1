/** Checks an old server and its token before a bridge relies on them. */
import { invalid } from "@strongroom/logical";
import { OldServer, type OldServerRule, type OldServerSettings, unexpected } from "@strongroom/logical/bridge";

/** The token is renewed every few minutes, but not during an outage of either server. */
const MIN_PERIOD_SECONDS = 3600;

/** What every bridge needs for its own token. */
export const TOKEN_RULES: readonly OldServerRule[] = [
  { path: "auth/token/lookup-self", capability: "read" },
  { path: "auth/token/renew-self", capability: "update" },
  { path: "sys/capabilities-self", capability: "update" },
];

interface Needs {
  readonly rules: readonly OldServerRule[];
  /** How long the token must last. */
  readonly seconds: number;
}

/** Returns the server's cluster ID. Throws `LogicalError` for a token that may do too little or everything, or ends early. */
export async function checkOldServer(
  settings: OldServerSettings,
  { rules, seconds }: Needs,
  signal: AbortSignal | undefined,
): Promise<{ readonly clusterId: string; readonly warnings: readonly string[] }> {
  const status = await new OldServer({ ...settings, namespace: "" }, signal).call("GET", "sys/seal-status");
  const clusterId = status.data["cluster_id"];
  if (typeof clusterId !== "string") throw invalid("the old server names no cluster: unseal it, and check the address");
  const server = new OldServer(settings, signal);
  const token = await server.call("GET", "auth/token/lookup-self");
  if (token.status !== 200) throw unexpected(token);
  checkToken(token.data, seconds);
  const body = { paths: rules.map(({ path }) => path) };
  const granted = await server.call("POST", "sys/capabilities-self", { body });
  if (granted.status !== 200) throw unexpected(granted);
  const missing = rules.filter(({ path, capability }) => ![granted.data[path]].flat().includes(capability));
  if (missing.length > 0) {
    const listed = missing.map(({ path, capability }) => `${capability} on ${path}`).join(", ");
    throw invalid(`the token lacks ${listed} at the old server: give it the policy of \`bridge open -plan\``);
  }
  const warnings = token.data["orphan"] === true ? [] : ["The token ends with its parent. Create it with -orphan."];
  return { clusterId, warnings };
}

function checkToken(token: Readonly<Record<string, unknown>>, seconds: number): void {
  if ([token["policies"]].flat().includes("root")) {
    throw invalid("the token is a root token: create one that has only the policy of `bridge open -plan`");
  }
  if (Number(token["num_uses"]) > 0) throw invalid("the token has a limited number of uses: create one without");
  const isPeriodic = Number(token["period"]) >= MIN_PERIOD_SECONDS && !token["explicit_max_ttl"];
  if (isPeriodic || !token["expire_time"] || (!token["period"] && Number(token["ttl"]) >= seconds)) return;
  throw invalid("the token may expire before the bridge closes: create one with -period=72h");
}
