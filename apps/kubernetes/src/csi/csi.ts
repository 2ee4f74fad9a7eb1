/** `strongroom kubernetes csi`: answers the Secrets Store CSI driver of one node. */
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { parseHttpUrl } from "@strongroom/network/http";
import { CSIDriverProvider } from "@strongroom/proto/kubernetes";
import { asError, VERSION } from "@strongroom/runtime";
import { type AccessOptions, findAccess } from "../cluster/access.ts";
import { SetupError } from "../cluster/errors.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import { aborted, type ProgramOptions, runProgram } from "../cluster/program.ts";
import { type Handlers, serve, socketPathOf } from "../plugin/socket-server.ts";
import { connectionOf } from "../upstream/settings.ts";
import { csiMetrics } from "./csi-metrics.ts";
import { type Defaults, type PodName, parametersOf, parseAttributes, podOf } from "./parameters.ts";
import { Pod, type PodParts } from "./pod.ts";
import { loadVersionKey, objectVersion } from "./version-key.ts";

export interface CsiOptions extends ProgramOptions, AccessOptions, Defaults {
  readonly endpoint: string;
  /** Default: the socket's path with `.key`. */
  readonly hmacKeyFile: string | undefined;
  /** Asks the API server for a pod's token if the kubelet sends none. */
  readonly requestsTokens: boolean;
  /** A pod counts as ended after this time without a poll, or after three missed polls if that is longer. */
  readonly idleMs: number;
  readonly overlapMs: number;
}

const MAX_PODS = 2000;
const DEFAULT_MODE = 0o644;

/** Runs until SIGTERM or SIGINT. Throws `SetupError` if it cannot start. */
export function runCsi(options: CsiOptions): Promise<void> {
  return runProgram(options, async (program) => {
    const path = socketPathOf(options.endpoint);
    connectionOf(options.server, program.logger);
    if (options.allowedAddresses.some((address) => parseHttpUrl(address) === undefined)) {
      throw new SetupError("an allowed address must be a URL such as https://strongroom:8200");
    }
    const api = options.requestsTokens ? new KubeApi(await findAccess(options, program.clock)) : undefined;
    // If the folder cannot be made, the next step reports that.
    await mkdir(dirname(path), { recursive: true, mode: 0o700 }).catch(() => undefined);
    const key = await loadVersionKey(options.hmacKeyFile ?? `${path}.key`, program.entropy);
    const { idleMs, overlapMs } = options;
    const parts = { ...program, metrics: csiMetrics(program.metrics), api, idleMs, overlapMs };
    const provider = new Provider(parts, options, key);
    const close = await serve(path, CSIDriverProvider, {
      version: async () => ({ version: "v1alpha1", runtimeName: "strongroom", runtimeVersion: VERSION }),
      mount: (request) => provider.mount(request),
    });
    program.logger.info("listening", { endpoint: path });
    program.setReady(true);
    await aborted(program.stop);
    close();
    await provider.close();
  });
}

type Mount = Handlers<typeof CSIDriverProvider>["mount"];

class Provider {
  readonly #parts: PodParts;
  readonly #defaults: Defaults;
  readonly #versionKey: Uint8Array;
  readonly #pods = new Map<string, Pod>();

  constructor(parts: PodParts, defaults: Defaults, versionKey: Uint8Array) {
    this.#parts = parts;
    this.#defaults = defaults;
    this.#versionKey = versionKey;
  }

  /** The pods outlive this process, so nothing is revoked. */
  async close(): Promise<void> {
    await Promise.all([...this.#pods.values()].map((pod) => pod.close({ revoke: false })));
  }

  async mount({ attributes: json, targetPath, permission }: Parameters<Mount>[0]): ReturnType<Mount> {
    const { metrics, logger } = this.#parts;
    let name: PodName | undefined;
    try {
      const attributes = parseAttributes(json);
      name = podOf(attributes);
      const { uid } = name;
      const files = await this.#pod(name).poll(targetPath, () => parametersOf(attributes, this.#defaults));
      const usualMode = /^\d{1,3}$/.test(permission) ? Number(permission) & 0o777 : DEFAULT_MODE;
      metrics.mounts("ok").add();
      return {
        files: files.map(({ object, contents }) => ({ path: object.name, mode: object.mode ?? usualMode, contents })),
        objectVersion: files.map((file) => ({
          id: file.object.name,
          version: objectVersion(this.#versionKey, uid, file),
        })),
      };
    } catch (error) {
      metrics.mounts("error").add();
      logger.warn("a mount failed", { namespace: name?.namespace, pod: name?.name, error: asError(error) });
      throw error;
    }
  }

  #pod(name: PodName): Pod {
    const { metrics, logger } = this.#parts;
    const id = JSON.stringify(name);
    const known = this.#pods.get(id);
    if (known !== undefined) return known;
    if (this.#pods.size >= MAX_PODS) throw new SetupError(`the provider already serves ${MAX_PODS} pods`);
    const pod: Pod = new Pod(this.#parts, name, () => {
      const revoke = pod.endsWithPolls;
      logger.info("a pod is no longer polled", { namespace: name.namespace, pod: name.name, revoke });
      this.#pods.delete(id);
      metrics.pods.set(this.#pods.size);
      void pod.close({ revoke });
    });
    metrics.pods.set(this.#pods.set(id, pod).size);
    return pod;
  }
}
