/** Devices with real files, sockets and servers that fail, while a stream is being written. */

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync, statSync, unlinkSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type Server as HttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { metricsText } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { until } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { DeviceConfig } from "../devices/device.ts";
import { recoverStreams } from "../stream/recovery.ts";
import { config, DeviceRig, end, numbers, receiver, upTo } from "../testing/device-rig.ts";
import { verifyStream } from "../verify.ts";
import { cursorFile } from "./position.ts";

let rig: DeviceRig;

beforeEach(() => {
  rig = new DeviceRig();
});
afterEach(() => rig.close());

const distinct = (list: readonly number[]): number[] => [...new Set(list)].sort((a, b) => a - b);

describe("a file device", () => {
  const file = (): string => join(rig.directory, "audit.log");
  const content = (): string => (existsSync(file()) ? readFileSync(file(), "utf8") : "");

  it("receives every record once, in order, and its file can be verified", async () => {
    rig.stream = rig.openStream(2000);
    rig.write(5);
    await rig.devices.configure([config("file", { file_path: file() })]);
    for (let i = 0; i < 10; i++) rig.write(10);
    await until(() => numbers(content()).length >= 105);
    expect(numbers(content())).toEqual(upTo(105));
    expect(verifyStream(file()).problems).toEqual([]);
    expect(statSync(file()).mode & 0o777).toBe(0o600);
  });

  it("receives the records since it was enabled", async () => {
    rig.write(5);
    await sleep(5);
    const since = nodeClock.wallMs();
    rig.write(5);
    await rig.devices.configure([config("file", { file_path: file() }, since)]);
    await until(() => content() !== "");
    expect(numbers(content())).toEqual([5, 6, 7, 8, 9]);
  });

  it.each([1e9, 100_000])("receives nothing of a long past, in segments of %d bytes", async (segmentBytes) => {
    rig.stream = rig.openStream(segmentBytes);
    for (let i = 0; i < 10; i++) rig.write(400);
    await sleep(5);
    const since = nodeClock.wallMs();
    rig.write(1);
    await rig.devices.configure([config("file", { file_path: file() }, since)]);
    await until(() => numbers(content()).includes(4000));
    expect(numbers(content())).toHaveLength(1);
  });

  it("receives new records although the node's clock is behind the leader's", async () => {
    rig.write(5);
    await rig.devices.configure([config("file", { file_path: file() }, nodeClock.wallMs() + 3_600_000)]);
    await until(() => rig.disk.stat(cursorFile("file/")) !== undefined);
    rig.write(1);
    await until(() => content() !== "");
    expect(numbers(content())).toEqual([5]);
  });

  it("receives what a slow clock has stamped while the past was being skipped", async () => {
    for (let i = 0; i < 10; i++) rig.write(400);
    const read = rig.disk.read.bind(rig.disk);
    rig.disk.read = (name, position, ...rest) => {
      if (position > 0) {
        rig.disk.read = read;
        rig.write(1);
      }
      return read(name, position, ...rest);
    };
    await rig.devices.configure([config("file", { file_path: file() }, nodeClock.wallMs() + 3_600_000)]);
    await until(() => content() !== "");
    expect(numbers(content())).toEqual([4000]);
  });

  it("continues after a restart where it stopped", async () => {
    const one = config("file", { file_path: file() });
    await rig.devices.configure([one]);
    rig.write(10);
    // A stop abandons a write that has not returned yet, and its records are then delivered again.
    await until(
      () =>
        numbers(content()).length >= 10 && rig.devices.statuses()[0]?.delivered === content().split("\n").length - 1,
    );
    await rig.devices.close();
    rig.write(10);
    rig.devices = rig.openDevices();
    await rig.devices.configure([one]);
    await until(() => numbers(content()).length >= 20);
    expect(numbers(content())).toEqual(upTo(20));
  });

  it("completes a torn line, and loses nothing", async () => {
    writeFileSync(file(), '{"time":"2030-01-01T00:00:00.000Z","type":"req', { mode: 0o600 });
    await rig.devices.configure([config("file", { file_path: file() })]);
    rig.write(3);
    await until(() => numbers(content()).length >= 3);
    expect(content().split("\n")[1]).toMatch(/^\{"time"/);
  });
});

describe("a socket device", () => {
  it("over TCP sends all records again that may have been lost with the connection", async () => {
    const first = await receiver(0);
    const { port } = first.server.address() as AddressInfo;
    await rig.devices.configure([config("socket", { address: `127.0.0.1:${port}` })]);
    rig.write(20);
    await until(() => numbers(first.text).length >= 20);
    end(first);
    rig.write(20);
    await until(() => rig.failing());
    rig.write(20);
    const second = await receiver(port);
    await until(() => distinct(numbers(second.text)).length >= 60);
    expect(distinct(numbers(second.text))).toEqual(upTo(60));
    await until(() => !rig.failing());
  });

  it("sends the records again after a reset between two writes", async () => {
    const one = await receiver(0);
    const { port } = one.server.address() as AddressInfo;
    rig.write(20);
    await rig.devices.configure([config("socket", { address: `127.0.0.1:${port}` })]);
    await until(() => numbers(one.text).length >= 20);
    one.text = "";
    for (const socket of one.sockets) socket.resetAndDestroy();
    await until(() => numbers(one.text).length >= 20 && !rig.failing());
    expect(numbers(one.text)).toEqual(upTo(20));
  });

  it("works over a Unix socket", async () => {
    const path = join(rig.directory, "s.sock");
    const one = await receiver(path);
    await rig.devices.configure([config("socket", { address: path, socket_type: "unix" })]);
    rig.write(10);
    await until(() => numbers(one.text).length >= 10);
    expect(numbers(one.text)).toEqual(upTo(10));
  });

  it("over UDP sends one record in a datagram", async () => {
    const socket = createSocket("udp4");
    onTestFinished(() => void socket.close());
    const messages: string[] = [];
    socket.on("message", (message) => messages.push(message.toString("utf8")));
    socket.bind(0, "127.0.0.1");
    await once(socket, "listening");
    await rig.devices.configure([
      config("socket", { address: `127.0.0.1:${socket.address().port}`, socket_type: "udp" }),
    ]);
    rig.write(10);
    rig.stream.add(`{"time":"${rig.stream.time()}","type":"request","filler":"${"x".repeat(70_000)}"`);
    rig.write(1);
    await until(() => messages.length >= 13);
    expect(messages.flatMap(numbers)).toEqual(upTo(11));
    expect(messages.filter((message) => message.includes('"shortened":true'))).toHaveLength(1);
  });

  it("sends RFC 5424 messages to syslog servers, with their length over TCP", async () => {
    const one = await receiver(0);
    const { port } = one.server.address() as AddressInfo;
    const options = { address: `127.0.0.1:${port}`, socket_type: "tcp", facility: "LOCAL3", tag: "sr" };
    await rig.devices.configure([config("syslog", options)]);
    rig.write(3);
    await until(() => numbers(one.text).length >= 3);
    let rest = one.text;
    while (rest !== "") {
      const length = Number(/^\d+/.exec(rest)?.[0]);
      const message = rest.slice(String(length).length + 1).slice(0, length);
      expect(message).toMatch(/^<158>1 \d{4}-\d\d-\d\dT[\d:.]+Z [\x21-\x7e]+ sr \d+ audit - \{"time":".*\}$/);
      rest = rest.slice(String(length).length + 1 + length);
    }
  });
});

describe("an HTTP device", () => {
  it("posts records until the response is a 2xx", async () => {
    const bodies: string[] = [];
    const headers: (string | undefined)[] = [];
    let status = 503;
    const server: HttpServer = createHttpServer((request, response) => {
      let body = "";
      request.on("data", (chunk: Buffer) => {
        body += chunk.toString("utf8");
      });
      request.on("end", () => {
        headers.push(request.headers.authorization);
        if (status === 200) bodies.push(body);
        response.writeHead(status).end();
      });
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    const { port } = server.address() as AddressInfo;
    const uri = `http://127.0.0.1:${port}/audit`;
    await rig.devices.configure([config("http", { uri, headers: '{"Authorization":"Bearer t"}' })]);
    rig.write(10);
    await until(() => rig.failing());
    expect(rig.devices.statuses()[0]?.error).toContain("503");
    status = 200;
    await until(() => numbers(bodies.join("")).length >= 10);
    expect(numbers(bodies.join(""))).toEqual(upTo(10));
    expect(new Set(headers)).toEqual(new Set(["Bearer t"]));
  });
});

describe("retention", () => {
  const failingDevice = (): DeviceConfig => {
    writeFileSync(join(rig.directory, "no.log"), "in the way");
    return config("file", { file_path: join(rig.directory, "no.log") });
  };

  it("keeps everything that a device has not received, up to the limit, and records what was deleted beyond it", async () => {
    await rig.devices.close();
    rig.devices = rig.openDevices({ maxBytes: 8000 });
    rig.stream = rig.openStream(2000);
    await rig.devices.configure([failingDevice()]);
    for (let i = 0; i < 10; i++) rig.write(10);
    await until(() => rig.failing());
    rig.devices.start();
    const sizes = (): number => rig.disk.list().reduce((sum, name) => sum + (rig.disk.stat(name)?.bytes ?? 0), 0);
    await until(() => rig.dropped.length > 0 && sizes() < 10_000);
    expect(rig.dropped[0]).toMatchObject({ event: "dropped", fromSeq: 1, devices: ["file/"] });
    for (const event of rig.dropped) rig.stream.addControl(event);
    rig.stream.end();
    unlinkSync(join(rig.directory, "no.log"));
    const log = join(rig.directory, "no.log");
    await until(() => existsSync(log) && readFileSync(log, "utf8").includes('"event":"end"'));
    const kept = numbers(readFileSync(log, "utf8"));
    expect(kept).toEqual(upTo(100).slice(100 - kept.length));
    expect(verifyStream(log)).toMatchObject({ problems: [] });
    expect(metricsText([rig.metrics.snapshot()])).toMatch(/vault_audit_device_dropped_records [1-9]/);
  }, 60_000);

  it("continues after a device was disabled, whose path can be used again", async () => {
    const log = join(rig.directory, "a.log");
    await rig.devices.configure([config("file", { file_path: log })]);
    rig.write(5);
    await until(() => existsSync(log) && numbers(readFileSync(log, "utf8")).length === 5);
    await rig.devices.configure([]);
    expect(rig.disk.list().filter((name) => name.startsWith("cursor-"))).toEqual([]);
    rig.write(5);
    rig.stream.end();
    recoverStreams(rig.disk, nodeClock);
    appendFileSync(log, "");
    await rig.devices.configure([config("file", { file_path: log })]);
    await until(() => numbers(readFileSync(log, "utf8")).length === 15);
    expect(verifyStream(log)).toMatchObject({ problems: [], repeated: 6 });
  });
});
