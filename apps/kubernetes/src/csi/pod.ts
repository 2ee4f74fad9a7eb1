/** The logins and volumes of one pod. The driver never reports that a pod has ended: its polls just stop. */
import { auth, Delivery } from "@strongroom/delivery";
import { isLinkLocal } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import type { Cancel, Logger } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { SERVICE_ACCOUNTS } from "../cluster/objects.ts";
import type { Program } from "../cluster/program.ts";
import { connectionOf } from "../upstream/settings.ts";
import type { VolumeFile } from "./contents.ts";
import type { CsiMetrics } from "./csi-metrics.ts";
import { DEFAULT_AUDIENCE, type Parameters, type PodLogin, type PodName } from "./parameters.ts";
import { Volume } from "./volume.ts";

export interface PodParts extends Pick<Program, "clock" | "timers" | "random" | "entropy" | "logger" | "http"> {
  readonly metrics: CsiMetrics;
  /** Creates the pod's token if the kubelet sends none. */
  readonly api: KubeApi | undefined;
  readonly idleMs: number;
  readonly overlapMs: number;
}

interface Login {
  readonly delivery: Delivery;
  /** The newest token from the kubelet, for the next login. */
  jwt: string | undefined;
  cancelEnd?: Cancel | undefined;
}

/** A volume as one version of its class describes it. */
interface Variant {
  readonly id: string;
  readonly login: Login;
  readonly volume: Volume;
}

interface Target {
  /** The variant whose files the pod has. It stays until a changed class has been served. */
  served?: Variant | undefined;
  pending?: Variant | undefined;
  answers: number;
  lastPollMs: number;
}

const TOKEN_SECONDS = 600;
/** How often a secret is read that no watch covers. */
const REREAD_MS = 60_000;
/** A driver without rotation asks once, or twice if its first attempt fails. */
const ANSWERS_THAT_PROVE_POLLING = 3;
const MISSED_POLLS = 3;

export class Pod {
  readonly #parts: PodParts;
  readonly #name: PodName;
  readonly #logger: Logger;
  readonly #onIdle: () => void;
  readonly #logins = new Map<string, Login>();
  /** The volumes by their paths on the node. */
  readonly #targets = new Map<string, Target>();
  #longestGapMs = 0;
  #cancelIdle: Cancel | undefined;

  constructor(parts: PodParts, name: PodName, onIdle: () => void) {
    this.#parts = parts;
    this.#name = name;
    this.#logger = parts.logger.child({ namespace: name.namespace, pod: name.name });
    this.#onIdle = onIdle;
  }

  /** Answers a poll. One whose parameters are invalid still shows that the pod lives. */
  async poll(path: string, parse: () => Parameters): Promise<readonly VolumeFile[]> {
    const target = this.#touch(path);
    const { login: settings, objects, jwt } = parse();
    const login = this.#login(settings, jwt);
    const id = JSON.stringify([settings, objects]);
    if (target.served?.id !== id && target.pending?.id !== id) {
      const replaced = target.pending;
      target.pending = { id, login, volume: new Volume(login.delivery, objects, this.#logger) };
      this.#drop(replaced);
    }
    const variant = (target.served?.id === id ? target.served : target.pending) as Variant;
    const files = await variant.volume.poll();
    target.answers++;
    const unused = [target.served, target.pending].filter((other) => other !== variant);
    [target.served, target.pending] = [variant, undefined];
    for (const other of unused) this.#drop(other);
    return files;
  }

  /**
   * True if no running pod can be using the credentials once the polls have stopped. If the driver does not rotate,
   * silence says nothing about the pod.
   */
  get endsWithPolls(): boolean {
    const answers = [...this.#targets.values()].map((target) => target.answers);
    return answers.every((count) => count === 0) || answers.some((count) => count >= ANSWERS_THAT_PROVE_POLLING);
  }

  /** Stops renewing. Without `revoke`, the tokens and leases expire by themselves. */
  async close(options: { readonly revoke: boolean }): Promise<void> {
    this.#cancelIdle?.();
    const logins = [...this.#logins.values()];
    for (const login of logins) login.cancelEnd?.();
    await Promise.all(logins.map(({ delivery }) => delivery.close({ ...options, withdraw: options.revoke })));
  }

  #touch(path: string): Target {
    const { clock, timers, idleMs } = this.#parts;
    const nowMs = clock.monotonicMs();
    const target = this.#targets.getOrInsertComputed(path, () => ({ answers: 0, lastPollMs: nowMs }));
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - target.lastPollMs);
    target.lastPollMs = nowMs;
    this.#cancelIdle?.();
    this.#cancelIdle = timers.after(Math.ceil(Math.max(idleMs, MISSED_POLLS * this.#longestGapMs)), this.#onIdle);
    return target;
  }

  #login(settings: PodLogin, jwt: string | undefined): Login {
    if (jwt === undefined && this.#parts.api === undefined) {
      throw new SetupError(
        `the driver sent no token for the audience "${settings.audience ?? DEFAULT_AUDIENCE}": add it to tokenRequests of the CSIDriver, or run the provider with -request-tokens`,
      );
    }
    const id = JSON.stringify(settings);
    const login: Login = this.#logins.get(id) ?? {
      jwt,
      delivery: this.#connect(settings, () => (this.#logins.get(id) ?? { jwt }).jwt),
    };
    login.jwt = jwt;
    login.cancelEnd?.();
    this.#logins.set(id, login);
    return login;
  }

  #connect({ server, mount, role, audience }: PodLogin, sent: () => string | undefined): Delivery {
    const { metrics, overlapMs } = this.#parts;
    return new Delivery(
      {
        connection: connectionOf(server, this.#logger),
        login: auth.kubernetes({ mount, role, jwt: async () => sent() ?? this.#requestToken(audience) }),
        consumer: {
          host: `${this.#name.namespace}/${this.#name.name}`.slice(0, 253),
          instance: `csi-${role}`.slice(0, 253),
        },
        overlapMs,
        pollMs: REREAD_MS,
        onActivity: ({ kind }) => metrics.requests(kind).add(),
        onError: (error) => this.#logger.warn("a pod's login has a problem", { role, error }),
        onDiscoveryProblem: (error) => this.#logger.info("not all members can be used", { role, error }),
      },
      // The author of a class must not reach the cloud's metadata service through the provider.
      { ...this.#parts, http: () => this.#parts.http?.() ?? new HttpClient({ forbids: isLinkLocal }) },
    );
  }

  /** The token is bound to the pod, so the API server refuses one for a pod that is gone or has another account. */
  async #requestToken(audience: string | undefined): Promise<string> {
    const { uid, name, namespace, account } = this.#name;
    const spec = {
      audiences: audience === undefined ? [] : [audience],
      expirationSeconds: TOKEN_SECONDS,
      boundObjectRef: { apiVersion: "v1", kind: "Pod", name, uid },
    };
    const place = { namespace, name: account, subresource: "token" };
    const answer = await this.#parts.api?.create<{ status: { token: string } }>(SERVICE_ACCOUNTS, place, { spec });
    return answer?.status.token ?? "";
  }

  /** Closes a variant, and after the overlap its login, unless another volume uses that. */
  #drop(variant: Variant | undefined): void {
    if (variant === undefined) return;
    const { login, volume } = variant;
    void volume.close();
    const isUsed = ({ served, pending }: Target): boolean => served?.login === login || pending?.login === login;
    if ([...this.#targets.values()].some(isUsed)) return;
    login.cancelEnd?.();
    login.cancelEnd = this.#parts.timers.after(this.#parts.overlapMs, () => {
      for (const [id, one] of this.#logins) if (one === login) this.#logins.delete(id);
      void login.delivery.close({ revoke: true });
    });
  }
}
