/** Devices that meet the machine's own programs and folders, or that wait for real timeouts. */

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { metricsText } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { DeviceConfig } from "../devices/device.ts";
import { config, DeviceRig, numbers, receiver, upTo } from "../testing/device-rig.ts";

let rig: DeviceRig;

beforeEach(() => {
  rig = new DeviceRig();
});
afterEach(() => rig.close());

describe("a file device", () => {
  const file = (): string => join(rig.directory, "audit.log");
  const content = (): string => (existsSync(file()) ? readFileSync(file(), "utf8") : "");

  it("creates its file again after the file was moved and reopened, or deleted", async () => {
    await rig.devices.configure([config("file", { file_path: file() })]);
    rig.write(10);
    await until(() => numbers(content()).length >= 10);
    renameSync(file(), `${file()}.1`);
    rig.devices.reopen();
    rig.write(10);
    await until(() => numbers(content()).length >= 10);
    expect(numbers(content())).toEqual(upTo(20).slice(10));
    unlinkSync(file());
    for (let i = 0; i < 200 && !existsSync(file()); i++) {
      rig.write(1);
      await sleep(25);
    }
    expect(existsSync(file())).toBe(true);
  });

  it("writes only to regular files, reports others, and loses no record meanwhile", async () => {
    const cases: [string, () => void][] = [
      ["something other than", () => writeFileSync(file(), "#!/bin/sh\n")],
      ["ELOOP", () => symlinkSync(join(rig.directory, "target"), file())],
      ["EISDIR", () => mkdirSync(file())],
      ["regular", () => execFileSync("mkfifo", [file()])],
    ];
    rig.write(3);
    for (const [reason, make] of cases) {
      make();
      await rig.devices.configure([config("file", { file_path: file() })]);
      await until(() => rig.failing());
      expect(rig.devices.statuses()[0]?.error).toMatch(reason === "regular" ? /regular|ENXIO/ : reason);
      await rig.devices.configure([]);
      rmSync(file(), { recursive: true });
    }
    expect(existsSync(join(rig.directory, "target"))).toBe(false);
    writeFileSync(file(), "in the way");
    await rig.devices.configure([config("file", { file_path: file() })]);
    await until(() => rig.failing());
    rig.write(3);
    unlinkSync(file());
    await until(() => numbers(content()).length >= 6);
    expect(numbers(content())).toEqual(upTo(6));
    await until(() => !rig.failing());
  });

  it("refuses a directory that links to a forbidden one", async () => {
    symlinkSync("/etc", join(rig.directory, "innocent"));
    await rig.devices.configure([
      config("file", { file_path: join(rig.directory, "innocent", "strongroom-audit-test") }),
    ]);
    rig.write(1);
    await until(() => rig.failing());
    expect(rig.devices.statuses()[0]?.error).toContain("cannot be below /etc");
  });

  it("that is forbidden on this node fails here and delays no other device", async () => {
    const good = config("file", { file_path: file() });
    await rig.devices.configure([config("file", { file_path: "/etc/strongroom-test" }), { ...good, path: "good/" }]);
    rig.write(3);
    await until(() => numbers(content()).length >= 3);
    expect(rig.devices.statuses()).toMatchObject([{ error: expect.stringContaining("/etc") as string }, { error: "" }]);
    // Counted, and stored for other threads, within a second.
    await until(() => metricsText([rig.metrics.snapshot()]).includes("vault_audit_devices_failing 1"));
    expect(JSON.parse(Buffer.from(rig.disk.read("devices.json", 0, 10_000)).toString())).toHaveLength(2);
  });
});

describe("a socket device", () => {
  it("that accepts nothing delays no other device, and receives everything later", async () => {
    const server = createServer({ pauseOnConnect: true });
    const sockets: Socket[] = [];
    server.on("connection", (socket) => sockets.push(socket));
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const { port } = server.address() as AddressInfo;
    const log = join(rig.directory, "other.log");
    await rig.devices.configure([
      config("socket", { address: `127.0.0.1:${port}`, write_timeout: "200ms" }),
      { ...config("file", { file_path: log }), path: "other/" },
    ]);
    const filler = "x".repeat(4000);
    for (let i = 0; i < 40; i++) {
      for (let k = 0; k < 100; k++)
        rig.stream.add(`{"time":"${rig.stream.time()}","type":"request","filler":"${filler}"`);
      rig.stream.flush();
    }
    rig.write(5);
    await until(() => existsSync(log) && numbers(readFileSync(log, "utf8")).length === 5);
    await until(() => rig.failing());
  });

  it("sends records to the machine's own syslog through logger", async () => {
    const path = join(rig.directory, "log.sock");
    const one = await receiver(path);
    await rig.devices.configure([config("syslog", { address: path })]);
    rig.write(3);
    await until(() => numbers(one.text).length >= 3);
    expect(one.text).toMatch(/<38>.*vault/);
    expect(numbers(one.text)).toEqual(upTo(3));
  });
});

describe("retention", () => {
  const failingDevice = (): DeviceConfig => {
    writeFileSync(join(rig.directory, "no.log"), "in the way");
    return config("file", { file_path: join(rig.directory, "no.log") });
  };

  it("keeps files until the devices are known and all of them have received the files", async () => {
    await rig.devices.close();
    rig.devices = rig.openDevices({ maxAgeMs: 0 });
    rig.stream = rig.openStream(1000);
    for (let i = 0; i < 5; i++) rig.write(10);
    rig.stream.end();
    const segments = (): number => rig.disk.list().filter((name) => name.endsWith(".jsonl")).length;
    const before = segments();
    rig.devices.start();
    await sleep(500);
    expect(segments()).toBe(before);
    await rig.devices.configure([failingDevice()]);
    await until(() => rig.failing());
    await sleep(500);
    expect(segments()).toBe(before);
    unlinkSync(join(rig.directory, "no.log"));
    await until(() => segments() === 0);
    expect(numbers(readFileSync(join(rig.directory, "no.log"), "utf8"))).toEqual(upTo(50));
    expect(rig.dropped).toEqual([]);
  });
});
