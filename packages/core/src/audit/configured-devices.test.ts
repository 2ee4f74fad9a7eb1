import { TestNode } from "@strongroom/system/testing";
import { afterEach, describe, expect, it } from "vitest";
import type { Core } from "../core.ts";
import type { ConfiguredAuditDevice } from "./configured-devices.ts";

const TASK = "configured-audit-devices";
const DEVICE: ConfiguredAuditDevice = {
  path: "declared/",
  type: "file",
  description: "",
  options: { file_path: "/var/log/a.log" },
  local: false,
};

const cores: Core[] = [];
afterEach(async () => {
  for (const core of cores.splice(0)) await core.close();
});

function configured(node: TestNode, devices: readonly ConfiguredAuditDevice[]): Core {
  const core = node.openCore({ configuredAuditDevices: devices });
  cores.push(core);
  return core;
}

const pathsOf = (core: Core) => core.auditDevices()?.map(({ path, type }) => `${type} ${path}`);

describe("audit devices of the configuration", () => {
  it("are enabled once by the leader, and again if they were disabled", async () => {
    const node = new TestNode([], { background: false });
    await node.initialize();
    const core = configured(node, [DEVICE]);
    core.background.start();
    await core.background.run(TASK);
    await core.background.run(TASK);
    expect(pathsOf(core)).toEqual(["file declared/"]);
    await node.call("delete", "sys/audit/declared");
    await core.background.run(TASK);
    expect(pathsOf(core)).toEqual(["file declared/"]);
  });

  it("do not change an existing device at that path, and wait while the node is sealed", async () => {
    const node = new TestNode([], { background: false });
    await node.initialize();
    const body = { type: "file", options: { file_path: "/var/log/b.log" } };
    await node.call("update", "sys/audit/declared", { body });
    const core = configured(node, [
      { ...DEVICE, type: "syslog" },
      { ...DEVICE, path: "more/" },
    ]);
    await node.call("update", "sys/seal");
    await core.background.run(TASK);
    await node.unseal();
    expect(pathsOf(core)).toEqual(["file declared/"]);
    await core.background.run(TASK);
    expect(pathsOf(core)).toEqual(["file declared/", "file more/"]);
  });
});
