import { describe, expect, it } from "vitest";
import { KvMount } from "./testing/kv-mount.ts";

describe("paths of version 1", () => {
  const advice = (command: string) =>
    "Invalid path for a versioned K/V secrets engine. Values lie below data/, and lists below metadata/. " +
    `The command 'strongroom kv ${command}' finds the path itself.`;

  it.each([
    ["GET foo", "get"],
    ["POST foo/bar", "put"],
    ["PATCH foo", "patch"],
    ["DELETE foo", "delete"],
    ["LIST foo/", "list"],
    ["GET configs", "get"],
  ])("%s is a 404 with advice", async (request, command) => {
    expect(await new KvMount().ask(request, { any: 1 })).toEqual({
      status: 404,
      text: "",
      warnings: [advice(command)],
    });
  });

  it.each(["GET data", "POST metadata", "DELETE destroy", "GET undelete"])("%s names no secret", async (request) => {
    expect(await new KvMount().ask(request)).toEqual({
      status: 404,
      text: "",
      warnings: ["This path names no secret. List metadata/ to see the secrets of this mount."],
    });
  });
});
