import { type LogFields, silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { type ListenerConfig, parseServerConfigs } from "../config/index.ts";
import { CertificateReloader, type ListenerCertificates } from "./certificate-reloader.ts";
import type { TlsSettings } from "./listener-tls.ts";

const SOURCE = `storage "raft" { path = "/d" }
listener "tcp" { address = "127.0.0.1:1" tls_cert_file = "a" tls_key_file = "a" }
listener "tcp" { address = "127.0.0.1:2" tls_disable = true }
listener "tcp" { address = "127.0.0.1:3" tls_cert_file = "b" tls_key_file = "b" tls_auto_reload = false }
grpc_listener "tcp" { address = "127.0.0.1:4" tls_cert_file = "a" tls_key_file = "a" tls_auto_reload_interval = "1m" }`;
const SECOND = 1000;

let time: VirtualTime;
/** Contents by file; undefined if unusable. */
let files: Record<string, string | undefined>;
let applied: (readonly (string | undefined)[])[];
let errors: string[];
let reloader: CertificateReloader;

function read({ tls }: ListenerConfig): TlsSettings | undefined {
  if (typeof tls === "string") return undefined;
  const certPem = files[tls.certFile];
  if (certPem === undefined) throw new Error(`${tls.certFile} is damaged`);
  const { minVersion, maxVersion, requireClientCert } = tls;
  return { certPem, keyPem: "", clientCaPem: undefined, minVersion, maxVersion, requireClientCert };
}

beforeEach(() => {
  time = new VirtualTime();
  files = { a: "a1", b: "b1" };
  applied = [];
  errors = [];
  const config = parseServerConfigs([{ name: "c.hcl", source: SOURCE }]);
  reloader = new CertificateReloader({
    config,
    current: { listeners: config.listeners.map(read), grpcListeners: config.grpcListeners.map(read) },
    read,
    apply: ({ listeners, grpcListeners }: ListenerCertificates) =>
      void applied.push([...listeners, ...grpcListeners].map((tls) => tls?.certPem)),
    timers: time,
    logger: {
      ...silentLogger,
      error: (_message: string, { error }: LogFields = {}) => void errors.push(String(error)),
    },
  });
  reloader.start();
});

describe("CertificateReloader", () => {
  it("applies renewed files, and keeps the old certificate while they are invalid", () => {
    time.advance(60 * SECOND);
    expect(applied).toEqual([]);
    files["a"] = undefined;
    time.advance(40 * SECOND);
    expect(applied).toEqual([]);
    expect(errors).toEqual(["Error: a is damaged"]);
    files["a"] = "a2";
    time.advance(10 * SECOND);
    expect(applied).toEqual([["a2", undefined, "b1", "a1"]]);
    time.advance(10 * SECOND);
    expect(applied.at(-1)).toEqual(["a2", undefined, "b1", "a2"]);
    expect(errors).toHaveLength(1);
  });

  it("does not report a renewal in progress", () => {
    files["a"] = undefined;
    time.advance(10 * SECOND);
    files["a"] = "a2";
    time.advance(10 * SECOND);
    expect(errors).toEqual([]);
  });

  it("reads all files on request, and reports errors at once", () => {
    files = { a: undefined, b: "b2" };
    time.advance(5 * SECOND);
    reloader.reload();
    expect(applied).toEqual([["a1", undefined, "b2", "a1"]]);
    expect(errors).toEqual(["Error: a is damaged", "Error: a is damaged"]);
  });

  it("reads nothing once closed", () => {
    reloader.close();
    files["a"] = "a2";
    time.advance(600 * SECOND);
    expect(applied).toEqual([]);
  });
});
