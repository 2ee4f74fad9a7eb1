/** The servers of a release, as the operator's machine reaches them through the API server. */
import { type Release, type Tunnel, trustSecretOf, whyNotRunning } from "@strongroom/kubernetes/release";
import { asError } from "@strongroom/runtime";
import { isTemporary, LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { type ApiRequest, type ApiResponse, ServerApi } from "../http/server-api.ts";
import { write } from "../setup/cluster-calls.ts";

type PodState = "silent" | "empty" | "removed" | "damaged" | "sealed" | "leaderless" | "serving";

export interface PodView {
  readonly pod: string;
  readonly state: PodState;
  /** Completes a sentence that begins with the pod's name. */
  readonly text: string;
  readonly hasLeader: boolean;
  readonly clusterId: string | undefined;
}

export interface Credentials {
  /** Replaces the release's CA. */
  readonly caCert: string | undefined;
  readonly token: string | undefined;
  /** A user of `auth/userpass`, or `MOUNT/NAME` for another path, in place of the token. */
  readonly user: { readonly name: string; readonly password: string } | undefined;
}

const LOOK_MS = 15_000;
const TEXTS: Readonly<Record<Exclude<PodState, "silent">, string>> = {
  empty: "has no data",
  removed: "was removed from the cluster",
  damaged: "has damaged data",
  sealed: "is sealed",
  leaderless: "reaches no leader",
  serving: "serves",
};

export class PodCluster {
  readonly release: Release;
  readonly #credentials: Credentials;
  readonly #tunnels = new Map<string, Promise<Tunnel>>();
  #caCerts: readonly string[] | undefined;
  #token: string | undefined;
  /** The pod that has answered the last call. */
  #server: ServerApi | undefined;

  constructor(release: Release, credentials: Credentials) {
    this.release = release;
    this.#credentials = credentials;
    this.#token = credentials.user ? undefined : credentials.token;
  }

  /** Returns a connection without a token. TLS ends in the pod, so the API server sees neither tokens nor shares. */
  async connection(pod: string): Promise<Connection> {
    const secret = this.release.secretOf("tls");
    this.#caCerts ??= await this.#readCa(secret);
    return { ...(await this.#unverified(pod, secret !== undefined)), caCertificates: this.#caCerts, skipVerify: false };
  }

  /**
   * Asks a pod for its health. That request has no secret, and the API server vouches for the pod. So an update, which may
   * change the certificate or correct a wrong one, does not verify it.
   */
  async look(pod: string, { verifies = true }: { readonly verifies?: boolean } = {}): Promise<PodView> {
    const silent = (reason: string): PodView => {
      return { pod, state: "silent", text: `does not answer (${reason})`, hasLeader: false, clusterId: undefined };
    };
    const live = await this.release.pod(pod);
    const reason = whyNotRunning(live);
    if (reason !== undefined) return silent(reason);
    const hasTls = live?.spec.volumes?.some(({ name }) => name === "tls") ?? false;
    const connection = await (verifies ? this.connection(pod) : this.#unverified(pod, hasTls));
    const api = new ServerApi({ ...connection, timeoutMs: LOOK_MS });
    const query = { sealedcode: "200", uninitcode: "200", haunhealthycode: "200", removedcode: "200" };
    try {
      const { json = {} } = await api.call({ method: "GET", path: "sys/health", query });
      const state = stateOf(json);
      const clusterId = typeof json["cluster_id"] === "string" ? json["cluster_id"] : undefined;
      const hasLeader = state !== "empty" && json["ha_connection_healthy"] === true;
      return { pod, state, text: TEXTS[state], hasLeader, clusterId };
    } catch (error) {
      const refusal = (await this.#tunnels.get(pod))?.refusal();
      if (refusal !== undefined) return { ...silent(""), text: `was not asked (no tunnel: ${refusal.message})` };
      return silent(asError(error).message.split("\n")[0] ?? "");
    }
  }

  /** Looks at the pods that the StatefulSet wants. Throws `LocalError` if they belong to different clusters. */
  async lookAtAll(): Promise<PodView[]> {
    const pods = await this.release.wantedPods();
    const views = await Promise.all(pods.map((pod) => this.look(pod)));
    const serving = views.filter(({ state }) => state === "serving");
    if (new Set(serving.map(({ clusterId }) => clusterId)).size > 1) {
      const list = serving.map(({ pod, clusterId }) => `${pod} to ${clusterId}`).join(", ");
      throw new LocalError(`The pods belong to different clusters: ${list}. Find out which has your data.`);
    }
    return views;
  }

  /** Sends a request with the operator's token to a pod that serves, and repeats it while none does. */
  async call(request: ApiRequest, accepted?: readonly number[]): Promise<ApiResponse> {
    let response: ApiResponse | undefined;
    await this.release.until(async () => {
      try {
        this.#server ??= await this.#findServer();
        response = await this.#server.call(request, accepted);
        return undefined;
      } catch (error) {
        if (!isTemporary(error)) throw error;
        this.#server = undefined;
        return `the cluster: ${error.message}`;
      }
    });
    return response as ApiResponse;
  }

  /** Throws `LocalError` if the operator has given neither a token nor a user. */
  requireCredentials(): void {
    if (this.#token === undefined && this.#credentials.user === undefined)
      throw new LocalError("This command needs an administrator. Give -username=NAME, or log in first.");
  }

  /** Revokes the token of the command's own login. The next call logs in again. */
  async logOut(): Promise<void> {
    if (this.#credentials.user === undefined) return;
    // The token expires in any case.
    if (this.#server) await write(this.#server, "auth/token/revoke-self").catch(() => {});
    this.#server = undefined;
    this.#token = undefined;
  }

  /** Logs out, and closes the ports. */
  async close(): Promise<void> {
    await this.logOut();
    for (const tunnel of this.#tunnels.values()) (await tunnel).close();
  }

  async #unverified(pod: string, hasTls: boolean): Promise<Connection> {
    const tunnel = this.#tunnels.getOrInsertComputed(pod, () => this.release.tunnel(pod));
    return {
      address: new URL(`${hasTls ? "https" : "http"}://127.0.0.1:${(await tunnel).port}`),
      caCertificates: [],
      serverName: this.release.host,
      skipVerify: true,
      keepAlive: true,
    };
  }

  async #findServer(): Promise<ServerApi> {
    const views = await this.lookAtAll();
    const server = views.find(({ state }) => state === "serving");
    if (server === undefined) throw new RemoteError(describe(views), 0);
    const connection = await this.connection(server.pod);
    const { user } = this.#credentials;
    if (user !== undefined && this.#token === undefined) {
      const slash = user.name.lastIndexOf("/");
      const path = `auth/${slash < 0 ? "userpass" : user.name.slice(0, slash)}/login/${user.name.slice(slash + 1)}`;
      const { auth } = await write(new ServerApi(connection), path, { password: user.password });
      const token = auth?.["client_token"];
      if (typeof token !== "string" || token === "")
        throw new LocalError("This login needs a second factor. Run strongroom login, and leave -username out.");
      this.#token = token;
    }
    return new ServerApi({ ...connection, token: this.#token });
  }

  async #readCa(secret: string | undefined): Promise<readonly string[]> {
    const { caCert } = this.#credentials;
    if (caCert !== undefined || secret === undefined) return caCert ? [caCert] : [];
    // During a move to another source, the pods present either. A role may be limited to the servers' Secret.
    const overlap = await this.release.secret(trustSecretOf(this.release)).catch(() => undefined);
    return [await this.release.secret(secret), overlap].flatMap((one) => one?.texts["ca.crt"] || []);
  }
}

export function describe(views: readonly Pick<PodView, "pod" | "text">[]): string {
  return views.map(({ pod, text }) => `${pod} ${text}`).join("; ") || "the release has no pods";
}

/** Throws `LocalError` with the remedy unless a pod serves, and no recovery is under way. */
export async function requireServing({ release }: PodCluster, views: readonly PodView[]): Promise<void> {
  // A recovery that runs all pods again may need a replacement to finish.
  const isStopped = (await release.note(views.length <= 1 ? "recovery" : "only-pod")) !== undefined;
  if (isStopped) throw new LocalError(`A recovery is under way. Finish it: ${release.command("recover")}`);
  if (views.some(({ state }) => state === "serving")) return;
  const remedy = views.some(({ state }) => state === "sealed")
    ? `Unseal the cluster: ${release.command("unseal")}`
    : `Start the pods. If a majority is lost for good: ${release.command("recover")}`;
  throw new LocalError(`No pod serves: ${describe(views)}.\n${remedy}`);
}

function stateOf(health: Readonly<Record<string, unknown>>): keyof typeof TEXTS {
  if (health["initialized"] === false) return "empty";
  if (health["removed_from_cluster"] === true) return "removed";
  if (health["data_damaged"] === true) return "damaged";
  if (health["sealed"] !== false) return "sealed";
  return health["ha_connection_healthy"] === true ? "serving" : "leaderless";
}
