/** Answers the API server's AdmissionReview of a pod. */
import type { IncomingMessage, RequestListener } from "node:http";
import { asError, type Logger, type Metrics } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { readBody } from "../cluster/listener.ts";
import { reviewCounter } from "./injector-metrics.ts";
import { type InjectionSettings, patchFor } from "./mutation.ts";
import type { Pod } from "./pod.ts";

export interface AdmissionParts {
  /** Is called for each pod, since the CA's file may change. */
  readonly settings: () => InjectionSettings;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

interface AdmissionRequest {
  readonly uid: string;
  readonly operation?: string;
  readonly namespace?: string;
  readonly kind?: { readonly kind?: string };
  readonly object: Pod;
}

/** The API server accepts objects of up to 3 MiB. */
const REQUEST_BYTES_MAX = 4 * 1024 * 1024;
/** The API server passes on 4 KiB of warnings. */
const WARNINGS_MAX = 30;

/** Returns the handler of `POST /mutate`. It reads nothing from the cluster, and its answers contain no secret. */
export function admissionHandler({ settings, logger, metrics }: AdmissionParts): RequestListener {
  const count = reviewCounter(metrics);
  const review = ({ operation, kind, namespace = "", object: pod }: AdmissionRequest): object => {
    const named = { namespace, pod: pod?.metadata?.name ?? pod?.metadata?.generateName ?? "" };
    const warnings: string[] = [];
    try {
      // The containers of a pod that exists cannot change.
      const patch =
        operation === "CREATE" && kind?.kind === "Pod"
          ? patchFor(pod, settings(), (one) => warnings.push(one))
          : undefined;
      count(patch === undefined ? "skipped" : "injected");
      if (patch === undefined) return { allowed: true };
      // The API server shows warnings only to the pod's creator, which is usually a controller.
      if (warnings.length > 0)
        logger.info("admitted a pod with warnings", { ...named, warnings: warnings.slice(0, WARNINGS_MAX).join("; ") });
      const encoded = Buffer.from(JSON.stringify(patch)).toString("base64");
      return { allowed: true, patchType: "JSONPatch", patch: encoded, warnings: warnings.slice(0, WARNINGS_MAX) };
    } catch (thrown) {
      // With an HTTP error, the failure policy Ignore would admit the pod without its agent.
      const error = asError(thrown);
      count("refused");
      logger.warn("refused a pod", { ...named, error });
      return { allowed: false, status: { code: error instanceof SetupError ? 400 : 500, message: error.message } };
    }
  };
  return (request, response) => {
    if (request.method !== "POST" || request.url?.split("?")[0] !== "/mutate")
      return void response.writeHead(404).end();
    readRequest(request)
      .then((asked) => {
        const answer = {
          apiVersion: "admission.k8s.io/v1",
          kind: "AdmissionReview",
          response: { uid: asked.uid, ...review(asked) },
        };
        response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(answer));
      })
      .catch(() =>
        response.writeHead(400, { connection: "close" }).end("expected an AdmissionReview of at most 4 MiB\n"),
      );
  };
}

async function readRequest(message: IncomingMessage): Promise<AdmissionRequest> {
  const text = await readBody(message, REQUEST_BYTES_MAX);
  if (text === undefined) throw new SetupError("the request is too large");
  const { request } = JSON.parse(text) as { readonly request?: AdmissionRequest };
  if (typeof request?.uid !== "string") throw new SetupError("the body is no AdmissionReview");
  return request;
}
