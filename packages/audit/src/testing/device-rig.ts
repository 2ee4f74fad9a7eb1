import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { onTestFinished } from "vitest";
import { AuditDevices } from "../consumer/audit-devices.ts";
import type { DeviceConfig } from "../devices/device.ts";
import type { ControlEvent } from "../stream/control-record.ts";
import { NodeAuditDisk } from "../stream/node-disk.ts";
import { StreamWriter } from "../stream/stream-writer.ts";
import { testSalt } from "./salt.ts";

export class DeviceRig {
  readonly directory: string = mkdtempSync(join(tmpdir(), "strongroom-devices-"));
  readonly disk: NodeAuditDisk = new NodeAuditDisk(join(this.directory, "data", "audit"));
  readonly dropped: ControlEvent[] = [];
  readonly metrics: MetricsRegistry = new MetricsRegistry();
  stream: StreamWriter = this.openStream();
  devices: AuditDevices = this.openDevices();
  #next = 0;

  openStream(segmentBytes = 1e9): StreamWriter {
    return new StreamWriter(
      { node: "n", worker: "w", segmentBytes, segmentAgeMs: 1e9 },
      { disk: this.disk, clock: nodeClock, entropy: nodeEntropy },
    );
  }

  openDevices(options: { maxBytes?: number; maxAgeMs?: number } = {}): AuditDevices {
    return new AuditDevices(
      {
        maxBytes: options.maxBytes ?? 1e9,
        maxAgeMs: options.maxAgeMs ?? 1e12,
        retentionIntervalMs: 100,
        minFreeBytes: 0,
        fileDirectories: [],
        ownDirectories: [join(this.directory, "data")],
      },
      {
        disk: this.disk,
        salt: testSalt().salt,
        clock: nodeClock,
        random: nodeRandom,
        timers: nodeTimers,
        logger: silentLogger,
        metrics: this.metrics,
        stdout: async () => {},
        record: (event) => this.dropped.push(event),
      },
    );
  }

  /** Records are numbered from 0. */
  write(count: number): void {
    for (let i = 0; i < count; i++)
      this.stream.add(`{"time":"${this.stream.time()}","type":"request","request":{"n":${this.#next++}}`);
    this.stream.flush();
  }

  failing(): boolean {
    return this.devices.statuses().some(({ error }) => error !== "");
  }

  async close(): Promise<void> {
    await this.devices.close();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

let uuids = 0;

export function config(type: string, options: Record<string, string>, enabledMs = 0): DeviceConfig {
  return { path: `${type}/`, type, description: "", options, local: false, uuid: `u${uuids++}`, enabledMs };
}

/** Returns the numbers of the records in a text. */
export function numbers(text: string): number[] {
  return [...text.matchAll(/"n":(\d+)\}/g)].map((match) => Number(match[1]));
}

export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}

interface Receiver {
  readonly server: Server;
  readonly sockets: Set<Socket>;
  text: string;
}

export async function receiver(listen: number | string): Promise<Receiver> {
  const one: Receiver = { server: createServer(), sockets: new Set(), text: "" };
  one.server.on("connection", (socket) => {
    one.sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("data", (chunk: Buffer) => {
      one.text += chunk.toString("utf8");
    });
  });
  if (typeof listen === "string") one.server.listen(listen);
  else one.server.listen(listen, "127.0.0.1");
  await once(one.server, "listening");
  onTestFinished(() => end(one));
  return one;
}

export function end({ server, sockets }: Receiver): void {
  for (const socket of sockets) socket.destroy();
  server.close();
}
