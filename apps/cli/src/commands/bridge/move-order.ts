/** The steps of a complete move that must precede its cut-over: a recent snapshot that was proven, and a source that is down. */
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import { asError, fromUtf8, trimEnd, type Verdict, verdictOf } from "@strongroom/runtime";

/** The response of `sys/move`. */
export interface ImportStatus {
  readonly source: string;
  readonly addresses: readonly string[];
  readonly ca_cert: string;
  readonly namespace: string;
  /** Null while the move is open. */
  readonly cut_over_time: string | null;
  readonly proof: Proof | null;
}

/** A server of 0.7.0 keeps neither `voters` nor `sealing`. */
interface Proof {
  readonly snapshot_time: string;
  readonly rotations: Readonly<Record<string, string>>;
  readonly voters?: readonly string[];
  readonly sealing?: boolean;
}

interface Options {
  readonly nowMs: number;
  /** The operator vouches for the nodes whose state is unknown. */
  readonly assumeStopped: boolean;
  readonly acceptOldSnapshot: boolean;
  /** The number of nodes that this command has sealed. */
  readonly sealed: number;
}

interface NodeState {
  /** `outvoted`: it may be unsealed, but too few others are for it to become active. */
  readonly state: "sealed" | "stopped" | "outvoted" | "unsealed" | "unknown";
  readonly text: string;
}

/** A rehearsal's snapshot lacks what clients have written since. */
const SNAPSHOT_AGE_MAX_MS = 3_600_000;
const TIMEOUT_MS = 5000;
const REDIRECT = 307;

/** Says whether this cluster may take the leases, and what was seen at each node of the source. */
export async function checkOrder(
  move: ImportStatus,
  { nowMs, assumeStopped, acceptOldSnapshot, sealed }: Options,
): Promise<{ readonly verdict: Verdict; readonly seen: readonly string[] }> {
  const { nodes } = await oldServerOf(move, sealed);
  const having = (...states: readonly NodeState["state"][]): string[] =>
    nodes.filter(({ state }) => states.includes(state)).map(({ text }) => text);
  const against = having("unsealed").map(
    (text) => `${text}, and would end each leased credential at its old expiry. Seal or stop it`,
  );
  const doubts = (assumeStopped ? [] : having("unknown")).map(
    (text) => `${text}. If that node is sealed or stopped, add -assume-stopped`,
  );
  const time = move.proof?.snapshot_time;
  if (time === undefined) against.unshift("The last import has not reached its end: repeat `import -complete`");
  else if (nowMs - Date.parse(time) > SNAPSHOT_AGE_MAX_MS && !acceptOldSnapshot) {
    doubts.unshift(
      `The snapshot of ${time} is more than an hour old. Repeat \`import -complete\`, or add -accept-old-snapshot if no client has reached the old server since`,
    );
  }
  const verdict = verdictOf({ against: against.length > 0 ? [...against, ...doubts] : [], doubts });
  return { verdict, seen: having("sealed", "stopped", "outvoted", "unknown") };
}

/**
 * Asks each node of the source. Vault cannot seal a standby, so the last ones stay unsealed. They revoke and rotate nothing
 * once half of the voters are down. `sealed` counts the voters that this command has sealed, which a proxy may hide.
 */
export async function oldServerOf(
  move: ImportStatus,
  sealed: number,
): Promise<{ readonly nodes: readonly NodeState[]; readonly isDown: boolean }> {
  const { addresses } = move;
  const isOff = (node: NodeState | undefined): boolean => node?.state === "sealed" || node?.state === "stopped";
  const asked = await Promise.all(addresses.map(async (address) => [address, await nodeState(address, move)] as const));
  const [states, voters] = [new Map(asked), move.proof?.voters ?? []];
  const down = Math.max(sealed, voters.filter((address) => isOff(states.get(address))).length);
  const lacksQuorum = voters.length > 0 && 2 * down >= voters.length;
  const nodes = await Promise.all(
    asked.map(async ([address, node]): Promise<NodeState> => {
      if (!lacksQuorum || isOff(node) || (node.state === "unsealed" && (await serves(address)))) return node;
      return { state: "outvoted", text: `${node.text}, and cannot become active without the others. Stop it` };
    }),
  );
  return { nodes, isDown: nodes.every((node) => isOff(node) || node.state === "outvoted") };
}

/** False if the node reaches no active one. A standby forwards this request, which needs no token, and redirects it if that fails. */
async function serves(address: string): Promise<boolean> {
  const request = {
    method: "GET",
    url: `${trimEnd(address, "/")}/v1/sys/internal/ui/mounts`,
    tls: { insecure: true },
    followsRedirects: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  } as const;
  const response = await new HttpClient({ keepsConnections: false }).send(request).catch(() => undefined);
  return response === undefined || !(response.status >= 500 || response.status === REDIRECT);
}

/** An answer under a certificate that cannot be verified proves no seal, but is reason enough to refuse. It is sent no token. */
async function nodeState(address: string, { source, ca_cert: ca }: ImportStatus): Promise<NodeState> {
  const verified = await stateOf(address, source, ca === "" ? undefined : { ca });
  if (verified.state !== "unknown" || !address.startsWith("https:")) return verified;
  const unverified = await stateOf(address, source, { insecure: true });
  return unverified.state === "unsealed" ? unverified : verified;
}

/** Only a refused connection shows that a node is stopped. One that is silent may be running behind a firewall. */
async function stateOf(address: string, source: string, tls: HttpRequest["tls"]): Promise<NodeState> {
  const name = trimEnd(address, "/");
  const http = new HttpClient({ keepsConnections: false });
  try {
    const { status, body } = await http.send({
      method: "GET",
      url: `${name}/v1/sys/seal-status`,
      tls,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    const { sealed, cluster_id: id } = (status === 200 ? JSON.parse(fromUtf8(body)) : {}) as Record<string, unknown>;
    if (sealed === true) return { state: "sealed", text: `${name} is sealed` };
    if (sealed !== false) return { state: "unknown", text: `${name} answers with status ${status}, and shows no seal` };
    return typeof id === "string" && !source.startsWith(`${id}/`)
      ? { state: "unknown", text: `${name} leads to another cluster now` }
      : { state: "unsealed", text: `${name} answers unsealed` };
  } catch (error) {
    return isRefused(error)
      ? { state: "stopped", text: `${name} refuses connections` }
      : { state: "unknown", text: `${name} shows no seal: ${asError(error).message}` };
  }
}

function isRefused(error: unknown): boolean {
  return error instanceof Error && (("code" in error && error.code === "ECONNREFUSED") || isRefused(error.cause));
}
