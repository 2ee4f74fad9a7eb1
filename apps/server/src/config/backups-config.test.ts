import { describe, expect, it } from "vitest";
import { parseServerConfig } from "./server-config.ts";

const parse = (more: string, storage = "") =>
  parseServerConfig(`storage "raft" { path = "/data"\n ${storage} }\nlistener "tcp" {}\n${more}`);
const block = (keys = "") => `backups { aws_s3_bucket = "safe"\n ${keys} }`;

describe("the backups block", () => {
  it("has the defaults of setup, and serves the restore block", () => {
    const { backups, storage } = parse(block('credentials_directory = "/key"'), "restore { from_backups = true }");
    expect(backups).toMatchObject({ intervalSeconds: 3600, retain: 48, logWindowSeconds: 86_400 });
    expect(storage.restore?.source).toMatchObject({ bucket: { bucket: "safe" }, credentialsDirectory: "/key" });
    expect(() => parse("", "restore { from_backups = true }")).toThrow("no backups block");
  });

  it.each([
    ["backups {}", "aws_s3_bucket"],
    [block('interval = "0s"'), "interval"],
    [block('path_prefix = "a/../b"'), "no address"],
    [block('aws_access_key_id = "a"'), "together"],
    [block('aws_access_key_id = "a"\n credentials_directory = "/key"'), "either"],
    [block('aws_s3_endpoint = "http://store"\n aws_s3_ca_certificate = "PEM"'), "would not protect"],
    ['begin_anew = "true"', "needs the time"],
  ])("refuses %s", (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });
});
