/**
 * Finds what would let Secrets go stale without an error. A delivery keeps its values through an outage or a failed
 * login, and a watch leaves out the changes that the token may no longer read.
 */
import { createHash } from "node:crypto";
import { type Delivery, parseObject } from "@strongroom/delivery";
import { SetupError } from "../cluster/errors.ts";
import { messageOf } from "./limits.ts";

interface ProbeOptions {
  readonly delivery: Delivery;
  /** The namespace of the token, if it is not that of the secrets. */
  readonly loginNamespace: string | undefined;
  /** Called when the token's permissions are no longer those of the last check. */
  readonly onPermissions: () => void;
}

const ROOT_GET = { method: "GET", headers: { "x-vault-namespace": "" } } as const;

/** Throws if the server cannot tell now. A proxy that hides the path must not stop deletions for ever. */
export async function isOnHold(delivery: Delivery): Promise<boolean> {
  const { status, body } = await delivery.send({ ...ROOT_GET, target: "/v1/sys/seal-status" }, { deadlineMs: 2000 });
  const { sealed, restore_hold } = parseObject(body) ?? {};
  if (status < 500 && status !== 429 && sealed !== true) return restore_hold === true;
  throw new SetupError("the server is sealed or unavailable, and cannot confirm a deletion");
}

export class Probe {
  readonly #options: ProbeOptions;
  #outage: string | undefined;
  /** A digest of the permissions that the last answer has listed. */
  #permissions: string | undefined;
  /** The last token whose permissions were requested, and whether that was refused. */
  #asked: { readonly token: string; readonly isRefused: boolean } | undefined;
  #isRunning = false;

  constructor(options: ProbeOptions) {
    this.#options = options;
  }

  /** Says why no change arrives, or is undefined if nothing is known to be wrong. */
  get fault(): string | undefined {
    const { authenticated, loginError, watches } = this.#options.delivery.status;
    if (!authenticated && loginError !== undefined) return `cannot log in: ${messageOf(loginError)}`;
    return watches === 0 ? this.#outage : undefined;
  }

  /** Sends one request if `isDue`, or if the permissions have never been requested. It reads no secret, and never rejects. */
  async run(isDue: boolean): Promise<void> {
    const { authenticated, watches } = this.#options.delivery.status;
    if (watches > 0) this.#outage = undefined;
    const isFirst = this.#asked === undefined;
    if (this.#isRunning || !authenticated || !(isDue || isFirst)) return;
    this.#isRunning = true;
    try {
      // Without a watch the delivery polls, and so meets a refusal by itself.
      await (isFirst || watches > 0 ? this.#comparePermissions() : this.#askForHealth());
    } catch (error) {
      this.#outage = messageOf(error);
    }
    this.#isRunning = false;
  }

  async #askForHealth(): Promise<void> {
    const { status } = await this.#options.delivery.send({ ...ROOT_GET, target: "/v1/sys/health" });
    this.#outage = status >= 500 ? `the server is sealed or unavailable: sys/health answers ${status}` : undefined;
  }

  async #comparePermissions(): Promise<void> {
    const { delivery, loginNamespace, onPermissions } = this.#options;
    const { token = "" } = delivery;
    if (this.#asked?.token === token && this.#asked.isRefused) return;
    // With `authenticate` the delivery would take its token for a shared one, and never revoke it.
    const headers = {
      "x-vault-token": token,
      ...(loginNamespace !== undefined && { "x-vault-namespace": loginNamespace }),
    };
    const { status, body } = await delivery.send({
      method: "GET",
      target: "/v1/sys/internal/ui/resultant-acl",
      headers,
    });
    this.#asked = { token, isRefused: status === 403 };
    if (status !== 200) return;
    const { data = null } = JSON.parse(Buffer.from(body).toString()) as { data?: unknown };
    const earlier = this.#permissions;
    this.#permissions = createHash("sha256").update(JSON.stringify(data)).digest("hex");
    if (earlier !== undefined && earlier !== this.#permissions) onPermissions();
  }
}
