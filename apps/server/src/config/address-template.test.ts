import type { NetworkInterfaceInfo } from "node:os";
import type { LocalNetwork } from "@strongroom/network";
import { describe, expect, it } from "vitest";
import { expandAddress } from "./address-template.ts";

function at(address: string, internal = false): NetworkInterfaceInfo {
  const family = address.includes(":") ? { family: "IPv6" as const, scopeid: 0 } : { family: "IPv4" as const };
  return { address, netmask: "", mac: "", internal, cidr: null, ...family };
}

const NETWORK: LocalNetwork = {
  interfaces: {
    lo: [at("127.0.0.1", true), at("::1", true)],
    docker0: [at("172.17.0.1")],
    eth0: [at("fe80::1"), at("fd00::5"), at("10.0.0.5")],
    eth1: [at("203.0.113.7")],
    wg0: [at("fd00::9")],
  },
  defaultInterface: "eth0",
};

const expand = (text: string, network = NETWORK) => expandAddress("cluster_addr", text, () => network);

describe("expandAddress", () => {
  it.each([
    ["https://{{ GetPrivateIP }}:8201", "https://10.0.0.5:8201"],
    ["{{GetPublicIP}}:8201", "203.0.113.7:8201"],
    ['{{ GetInterfaceIP "docker0" }}:8201', "172.17.0.1:8201"],
    ['{{ GetInterfaceIP "wg0" }}:8201', "[fd00::9]:8201"],
    ['[{{ GetInterfaceIP "wg0" }}]:8201', "[fd00::9]:8201"],
    ["10.0.0.1:8201", "10.0.0.1:8201"],
  ])("turns %s into %s", (text, address) => expect(expand(text)).toBe(address));

  it("refuses unknown templates, and those without a result, by name", () => {
    expect(() => expand('{{ GetAllInterfaces | attr "address" }}:1')).toThrow(
      "unsupported template {{ GetAllInterfaces",
    );
    expect(() => expand('{{ GetInterfaceIP "eth9" }}:1')).toThrow("no address for the template {{ GetInterfaceIP");
    const nowhere = { interfaces: { lo: [at("127.0.0.1", true)] }, defaultInterface: undefined };
    expect(() => expand("{{ GetPrivateIP }}:1", nowhere)).toThrow("this machine has no address for the template");
  });
});
