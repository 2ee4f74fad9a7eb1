/**
 * The device `syslog`: RFC 5424 messages to a server over UDP (RFC 5426) or TCP with octet counting (RFC 6587 §3.4.1),
 * or to the machine's own syslog. The latter is a Unix datagram socket, which Node cannot open, so util-linux's
 * `logger` sends the records, which it gets on standard input.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { hostname } from "node:os";
import type { Timers } from "@strongroom/runtime";
import { DeviceFailedError } from "../errors.ts";
import { timeOf } from "../stream/lines.ts";
import type { AuditDevice } from "./device.ts";
import { inTime } from "./in-time.ts";
import type { DeviceTarget } from "./options.ts";
import { SETTLE_MS, socketDevice } from "./socket-device.ts";

type SyslogTarget = Extract<DeviceTarget, { readonly type: "syslog" }>;

const SEVERITY_INFO = 6;
/** The default limit of syslog servers (rsyslog: 8 KiB), which RFC 5425 also recommends for streams. */
const MAX_UDP_BYTES = 8000;
const MAX_STREAM_BYTES = 64_000;

export function syslogDevice(target: SyslogTarget, timers: Timers): AuditDevice {
  const { server, facility, tag, writeTimeoutMs } = target;
  const { socketType, address } = server;
  if (socketType === "local") return new LocalSyslog(target, address, timers);
  const socket = socketDevice({ type: "socket", socketType, address, writeTimeoutMs }, timers);
  const before = `<${facility * 8 + SEVERITY_INFO}>1 `;
  const after = ` ${hostname().replaceAll(/[^\x21-\x7e]/g, "-") || "-"} ${tag} ${process.pid} audit - `;
  const framed = (line: Uint8Array): readonly Buffer[] => {
    // The message has the record's own time.
    const message = Buffer.concat([Buffer.from(before + timeOf(line) + after), line.subarray(0, -1)]);
    return socketType === "tcp" ? [Buffer.from(`${message.length} `), message] : [message];
  };
  return {
    ...socket,
    maxLineBytes: socketType === "tcp" ? MAX_STREAM_BYTES : MAX_UDP_BYTES,
    write: (lines, signal) => socket.write(lines.flatMap(framed), signal),
  };
}

class LocalSyslog implements AuditDevice {
  readonly maxLineBytes: number = MAX_STREAM_BYTES;
  readonly settleMs: number = SETTLE_MS;
  readonly #arguments: readonly string[];
  readonly #timeoutMs: number;
  readonly #timers: Timers;
  #child: ChildProcess | undefined;

  /** An empty `socket` lets `logger` choose. */
  constructor({ facilityName, tag, writeTimeoutMs }: SyslogTarget, socket: string, timers: Timers) {
    this.#arguments = [
      ...(socket === "" ? [] : ["-u", socket]),
      "-p",
      `${facilityName}.info`,
      "-t",
      tag,
      "--size",
      String(MAX_STREAM_BYTES + 1000),
    ];
    this.#timeoutMs = writeTimeoutMs;
    this.#timers = timers;
  }

  async write(lines: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const child = this.#child ?? this.#start();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const failed = (error: Error): void => reject(new DeviceFailedError(`logger: ${error.message}`, { cause: error }));
    const ended = (): void => reject(new DeviceFailedError("logger has ended"));
    child.once("error", failed).once("exit", ended);
    child.stdin?.write(Buffer.concat(lines), (error) =>
      error === null || error === undefined ? resolve() : failed(error),
    );
    try {
      await inTime(() => promise, { timers: this.#timers, timeoutMs: this.#timeoutMs, signal });
    } catch (error) {
      this.reopen();
      throw error;
    } finally {
      child.off("error", failed).off("exit", ended);
    }
  }

  reopen(): void {
    const child = this.#child;
    void this.close();
    child?.kill();
  }

  async close(): Promise<void> {
    // At the end of its input it sends the rest and exits.
    this.#child?.stdin?.end();
    this.#child = undefined;
  }

  #start(): ChildProcess {
    const child = spawn("logger", this.#arguments, { stdio: ["pipe", "ignore", "ignore"] });
    const gone = (): void => {
      if (this.#child === child) this.#child = undefined;
    };
    child.on("error", gone).on("exit", gone);
    child.stdin?.on("error", gone);
    this.#child = child;
    return child;
  }
}
