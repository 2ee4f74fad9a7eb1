import { accessSync, constants, existsSync } from "node:fs";
import { dirname } from "node:path";
import { onSignals } from "@strongroom/os";
import { DAY_MS, VERSION } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { writeArchive, writeFolder } from "../debug/bundle-file.ts";
import { type Collected, type CollectOptions, Collector, TARGETS, type Target } from "../debug/collector.ts";
import { REDACTIONS } from "../debug/redact.ts";
import { attempt, EXIT, LocalError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { oneNode } from "../http/one-node.ts";
import { durationFlagMs } from "../input/duration-flag.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { LOG_FORMAT } from "./common/log-flags.ts";

const SECOND_MS = 1000;

export const debug: Command = defineApiCommand({
  description: `Collects a support bundle from all members: their state, configuration, metrics and log over a period, and the findings of "operator diagnose". It reads no secret. index.json in the bundle lists what was redacted and what could not be collected, for instance from a member that is down. Ctrl-C ends the period early and keeps the bundle.

The token needs read on sys/ha-status, sys/host-info, sys/in-flight-req, sys/metrics, sys/monitor, sys/mounts, sys/auth, sys/config/state/sanitized, sys/storage/raft/configuration and sys/storage/raft/autopilot/state, and read and sudo on sys/audit.

  strongroom debug
  strongroom debug -duration=10m -output=incident.tar.gz
  strongroom debug -duration=10s -target=metrics -target=log`,
  flags: {
    duration: { kind: "string", value: "DURATION", help: "Length of the period.", default: "2m" },
    interval: { kind: "string", value: "DURATION", help: "Time between samples of the state.", default: "30s" },
    "metrics-interval": { kind: "string", value: "DURATION", help: "Time between samples of metrics.", default: "10s" },
    output: { kind: "string", value: "PATH", help: "The bundle's file (default strongroom-debug-TIME.tar.gz)." },
    compress: { kind: "switch", help: "Write an archive; with -compress=false, a folder.", default: "true" },
    target: { kind: "list", value: "NAME", values: TARGETS, help: `Collect only this: ${TARGETS.join(", ")}.` },
    "log-format": { ...LOG_FORMAT, help: "Format of the logs: standard or json." },
  },
  paths: { "-output": "other" },
  async run(context, { flags, readConnection }) {
    const connection = await oneNode(readConnection(), context.terminal);
    const range = { minMs: SECOND_MS, maxMs: DAY_MS };
    const duration = flags.duration ?? "2m";
    const durationMs = durationFlagMs("duration", duration, range);
    const options = {
      targets: targetsOf(flags.target),
      intervalMs: durationFlagMs("interval", flags.interval ?? "30s", range),
      metricsIntervalMs: durationFlagMs("metrics-interval", flags["metrics-interval"] ?? "10s", range),
      logFormat: flags["log-format"] ?? "standard",
    };
    const started = new Date(nodeClock.wallMs()).toISOString();
    const { compress } = flags;
    const output = outputPath(
      flags.output ?? `strongroom-debug-${started.slice(0, 19).replaceAll(":", "-")}Z`,
      compress,
    );

    context.terminal.error(`Collecting for ${duration}. Ctrl-C ends this early.\n`);
    const { files, errors } = await collectFor(durationMs, connection, options);
    const index = {
      client_version: VERSION,
      address: connection.address.origin,
      started,
      ended: new Date(nodeClock.wallMs()).toISOString(),
      files: [...files.keys()].sort(),
      errors: Object.fromEntries(errors),
      redacted: REDACTIONS,
    };
    const bundle = new Map([["index.json", `${JSON.stringify(index, undefined, 2)}\n`], ...files]);
    attempt(`Cannot write ${output}`, () => {
      if (compress) writeArchive(output, bundle, nodeClock.wallMs());
      else writeFolder(output, bundle);
    });
    context.terminal.error(incompleteText(errors));
    context.terminal.out(`Success! The bundle is in ${output}\n`);
    return EXIT.ok;
  },
});

/** Prints each reason once, since a node that is sealed gives the same one for all its files. */
function incompleteText(errors: Collected["errors"]): string {
  return [...Map.groupBy(errors, ([, reason]) => reason)]
    .map(([reason, files]) => {
      const [first, ...more] = files.map(([file]) => file).sort();
      return `Incomplete: ${first}${more.length === 0 ? "" : ` and ${more.length} more`}: ${reason}\n`;
    })
    .join("");
}

function targetsOf(given: readonly string[]): readonly Target[] {
  const unknown = given.find((name) => !TARGETS.some((target) => target === name));
  if (unknown !== undefined) throw new LocalError(`There is no target "${unknown}". Use ${TARGETS.join(", ")}.`);
  return TARGETS.filter((target) => given.length === 0 || given.includes(target));
}

/** Checks the path before the period, so that a typing error does not waste it. */
function outputPath(given: string, compress: boolean): string {
  const path = compress && !/\.(?:tar\.gz|tgz)$/.test(given) ? `${given}.tar.gz` : given;
  if (existsSync(path)) throw new LocalError(`${path} exists already. Choose another -output.`);
  attempt(`Cannot write ${path}`, () => accessSync(dirname(path), constants.W_OK));
  return path;
}

async function collectFor(
  durationMs: number,
  connection: Connection,
  options: Omit<CollectOptions, "signal">,
): Promise<Collected> {
  const period = new AbortController();
  const end = (): void => period.abort();
  const cancel = nodeTimers.after(durationMs, end);
  const interrupt = onSignals(["SIGINT"], () => {
    interrupt[Symbol.dispose]();
    end();
  });
  try {
    return await new Collector(connection, { ...options, signal: period.signal }).collect();
  } finally {
    cancel();
    interrupt[Symbol.dispose]();
  }
}
