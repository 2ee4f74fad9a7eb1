/** One process of the fleet: the real delivery and rollout around a program that is healthy unless its value is bad. */
import { auth, Delivery, type Handover, type Reader, Rollout, type Subscription } from "@strongroom/delivery";
import { type Cluster, Link } from "./cluster.ts";

export interface Role {
  /** `group` and `follower` take changes, in turn or at once. `job` reads once and reports. `reader` only reads. */
  readonly kind: "group" | "follower" | "job" | "reader";
  readonly host: string;
  readonly process?: string;
  readonly path: string;
}

interface Values {
  readonly value: string;
  readonly lease: string | undefined;
}

interface Options {
  readonly role: Role;
  readonly token: string;
  readonly seed: number;
  readonly maxUnavailable: number;
  /** Is called before the program gets another value. */
  readonly onValue: (instance: Instance, value: string) => void;
}

export function isBad(value: string | undefined): boolean {
  return value?.startsWith("bad") === true;
}

export class Instance {
  readonly role: Role;
  readonly link: Link;
  /** Undefined until the program has started. */
  values: Values | undefined;
  /** The kind of the last request for a turn that the cluster has granted, until the turn is given back. */
  turn: "regular" | "urgent" | undefined;
  /** True once it has had a turn beyond the limit, which it keeps if it fails. */
  wasUrgent = false;
  readonly #options: Options;
  readonly #delivery: Delivery;
  readonly #rollout: Rollout | undefined;
  readonly #subscription: Subscription;

  constructor(cluster: Cluster, options: Options) {
    const { role, token, seed, maxUnavailable } = options;
    const { kind, path: _path, ...name } = role;
    const link = new Link(cluster, seed);
    const delivery = new Delivery(
      {
        connection: { addresses: ["http://node"], deadlineMs: 5000 },
        login: auth.token(token),
        follows: kind === "group" || kind === "follower",
        consumer: kind === "reader" ? undefined : { ...name, instance: kind },
      },
      link.parts,
    );
    const group = { name: "web", maxUnavailable, check: undefined, minHealthyMs: 2000, healthTimeoutMs: 6000 };
    const parts = {
      ...link.parts,
      delivery,
      probe: async () => (isBad(this.values?.value) ? "the value is bad" : undefined),
      hasStarted: () => this.values !== undefined,
      onEvent: () => {},
    };
    link.onWrite = (path, body, data) => this.#noteTurn(path, body, data);
    this.role = role;
    this.link = link;
    this.#options = options;
    this.#delivery = delivery;
    this.#rollout = kind === "group" ? new Rollout({ group, splayMs: 0 }, parts) : undefined;
    this.#subscription = delivery.subscribe({
      render: (reader) => this.#render(reader),
      deliver: (values, handover) => this.#deliver(values, handover),
      startsIn: () => this.#rollout,
    });
  }

  /** Ends the program, and then tells the cluster. */
  async stop(): Promise<void> {
    await this.#rollout?.close();
    await this.#delivery.close({ revoke: true, withdraw: true });
  }

  async #render(reader: Reader): Promise<Values> {
    const { value } = ((await reader.secret(this.role.path))?.data["data"] ?? {}) as { readonly value?: string };
    if (value === undefined) throw new Error("the secret has no value");
    return { value, lease: this.role.kind === "group" ? (await reader.secret("db/creds/web"))?.leaseId : undefined };
  }

  async #deliver(values: Values, { superseded, difference }: Handover): Promise<void> {
    if (JSON.stringify(values) === JSON.stringify(this.values)) return;
    const apply = async (): Promise<void> => {
      if (this.link.state === "dead") return;
      if (values.value !== this.values?.value) this.#options.onValue(this, values.value);
      this.values = values;
    };
    if (this.#rollout === undefined || this.values === undefined) return apply();
    const validForMs = (): number => this.#subscription.validForMs;
    const change = { name: "program", signal: superseded, validForMs, durationMs: 1000, differences: [difference] };
    await this.#rollout.inTurn(change, apply);
  }

  #noteTurn(path: string, body: Record<string, unknown>, data: Record<string, unknown> | undefined): void {
    if (path === "sys/rollouts/finish") this.turn = undefined;
    if (path !== "sys/rollouts/take" || data?.["state"] !== "granted") return;
    this.turn = body["urgent"] === true ? "urgent" : "regular";
    this.wasUrgent ||= this.turn === "urgent";
  }
}
