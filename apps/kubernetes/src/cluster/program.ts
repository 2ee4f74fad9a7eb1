/** The frame of each long-running `strongroom kubernetes` command: log, metrics, health and signals. */
import { setFlagsFromString } from "node:v8";
import type { DeliveryParts } from "@strongroom/delivery";
import {
  type Entropy,
  type Logger,
  type Metrics,
  MetricsRegistry,
  metricsText,
  type Random,
  type RuntimeParts,
  VERSION,
} from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { listenForHealth } from "./health-listener.ts";

export interface ProgramOptions {
  readonly logger: Logger;
  /** Nothing listens without it. */
  readonly healthAddress?: string | undefined;
  /** Replaces the parts of the machine, so that the program runs on virtual time. */
  readonly parts?: DeliveryParts;
}

export interface Program extends RuntimeParts {
  readonly random: Random;
  readonly entropy: Entropy;
  readonly metrics: Metrics;
  /** Replaces the client for the servers that stores and classes name. */
  readonly http?: DeliveryParts["http"];
  /** Is aborted by SIGTERM or SIGINT. A second signal ends the process at once. */
  readonly stop: AbortSignal;
  /** Sets the answer of `/readyz`, which is 503 at first. */
  setReady(isReady: boolean): void;
}

/** By default V8 lets the heap grow to four times its live objects, and a pod is killed at its memory limit. */
const HEAP_GROWING_PERCENT = 30;

/** Runs `main`, which should return soon after `stop` is aborted. */
export async function runProgram(options: ProgramOptions, main: (program: Program) => Promise<void>): Promise<void> {
  const { logger, healthAddress } = options;
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
  const metrics = new MetricsRegistry();
  const stopping = new AbortController();
  let isReady = false;
  const health = {
    isReady: () => isReady && !stopping.signal.aborted,
    metrics: () => metricsText([metrics.snapshot()]),
  };
  const close = healthAddress ? await listenForHealth(healthAddress, health) : undefined;
  const stop = (): void => {
    process.off("SIGTERM", stop).off("SIGINT", stop);
    stopping.abort();
  };
  process.on("SIGTERM", stop).on("SIGINT", stop);
  logger.info("starting", { version: VERSION });
  try {
    await main({
      clock: nodeClock,
      timers: nodeTimers,
      random: nodeRandom,
      entropy: nodeEntropy,
      ...options.parts,
      logger,
      metrics,
      stop: stopping.signal,
      setReady(value) {
        isReady = value;
      },
    });
  } finally {
    stop();
    close?.();
  }
}

/** Resolves when `signal` is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}
