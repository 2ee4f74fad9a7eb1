/** `strongroom kubernetes injector`: the mutating webhook that adds the agent to pods. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { asError, decodeTextLoosely, sleep } from "@strongroom/runtime";
import { type AccessOptions, findAccess } from "../cluster/access.ts";
import { orFail, SetupError, statusOf } from "../cluster/errors.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import { listen } from "../cluster/listener.ts";
import { type Program, type ProgramOptions, runProgram } from "../cluster/program.ts";
import { admissionHandler } from "./admission.ts";
import { passTrustOn } from "./agent-trust.ts";
import { CertificateKeeper } from "./certificate-keeper.ts";
import { expiryGauge } from "./injector-metrics.ts";
import type { InjectionSettings } from "./mutation.ts";
import { checkResourceDefaults } from "./resources.ts";

export interface InjectorOptions extends ProgramOptions, AccessOptions, InjectionSettings {
  readonly listenAddress: string;
  /** The name of the MutatingWebhookConfiguration, and of the Secret with its certificate. */
  readonly name: string;
  /** The namespace of the Secret. Default: that of the pod or the context. */
  readonly namespace?: string | undefined;
  readonly caCertFile?: string | undefined;
  readonly certificateLifetimeMs: number;
}

const ROUND_MS = { starting: 1000, longest: 10_000 } as const;
/** The API server waits at most this long for a webhook. */
const REQUEST_TIMEOUT_MS = 30_000;
const GRACE_MS = 2000;

/** Runs until SIGTERM or SIGINT. Throws `SetupError` if it cannot start. */
export function runInjector(options: InjectorOptions): Promise<void> {
  return runProgram(options, async (program) => {
    const { listenAddress, name, certificateLifetimeMs: lifetimeMs } = options;
    const settings = (): InjectionSettings => ({ ...options, server: { ...options.server, caCert: readCa(options) } });
    settings();
    checkResourceDefaults(options.resources);
    const access = await findAccess(options, program.clock);
    const timeouts = { requestTimeout: REQUEST_TIMEOUT_MS, headersTimeout: REQUEST_TIMEOUT_MS };
    // The API server must be the one that closes an idle connection, or it may send a review into a closing one.
    const server = createServer({ ...timeouts, keepAliveTimeout: 120_000 }, admissionHandler({ ...program, settings }));
    await listen(server, listenAddress);
    const api = new KubeApi(access);
    const keeper = new CertificateKeeper({
      ...program,
      api,
      webhook: name,
      secret: { namespace: options.namespace ?? access.namespace, name },
      lifetimeMs,
      serve: (identity) => server.setSecureContext(identity),
    });
    await Promise.all([
      keepCertificate(keeper, Math.min(ROUND_MS.longest, lifetimeMs / 20), program),
      passTrustOn({ ...program, api, injector: name, readCa: () => readCa(options) }),
    ]);
    const cancel = program.timers.after(GRACE_MS, () => server.closeAllConnections());
    await once(server.close(), "close");
    cancel();
  });
}

/** While the API server is away, the replica goes on with the certificate that it has. */
async function keepCertificate(keeper: CertificateKeeper, roundMs: number, program: Program): Promise<void> {
  const { clock, timers, logger, stop } = program;
  const expiry = expiryGauge(program.metrics);
  let reported = "";
  while (!stop.aborted) {
    try {
      await keeper.run();
      reported = "";
    } catch (thrown) {
      const error = asError(thrown);
      if (statusOf(error) !== 409 && error.message !== reported)
        logger.warn("cannot keep the certificate current", { error });
      reported = error.message;
    }
    const isReady = keeper.expiresAtMs > clock.wallMs();
    program.setReady(isReady);
    expiry.set(keeper.expiresAtMs / 1000);
    await sleep(timers, isReady ? roundMs : Math.min(roundMs, ROUND_MS.starting), stop);
  }
}

function readCa({ caCertFile }: InjectorOptions): string | undefined {
  if (caCertFile === undefined) return undefined;
  const text = orFail("the injector cannot read its -ca-cert", () => decodeTextLoosely(readFileSync(caCertFile)));
  // The text is copied into every pod.
  if (!text.includes("BEGIN CERTIFICATE") || text.includes("PRIVATE KEY")) {
    throw new SetupError(`${caCertFile} must contain certificates in PEM, and no key`);
  }
  return text;
}
