import type { NetworkInterfaceInfo } from "node:os";
import { parseTemplate, renderText } from "@strongroom/template";
import { describe, expect, it } from "vitest";
import { sockaddrFunction } from "./sockaddr.ts";

const at = (...cidrs: string[]) => cidrs.map((cidr) => ({ cidr, address: cidr.split("/")[0] }) as NetworkInterfaceInfo);
const interfaces = {
  lo: at("127.0.0.1/8", "::1/128"),
  docker0: at("172.17.0.1/16"),
  eth0: at("fe80::1/64", "fd00::5/64", "10.0.0.5/24"),
  eth1: at("2a00::7/48", "9.8.7.6/32"),
};
const functions = { sockaddr: sockaddrFunction(() => ({ interfaces, defaultInterface: "eth0" })) };
const select = (expression: string): string =>
  renderText(parseTemplate(`{{ sockaddr \`${expression}\` }}`, { functions }), null, { context: undefined });

describe("sockaddr", () => {
  it.each([
    ["GetPrivateIP", "10.0.0.5"],
    ["GetPrivateIPs", "172.17.0.1 10.0.0.5 fd00::5"],
    ["GetPublicIP", "9.8.7.6"],
    ["GetPublicIPs", "9.8.7.6 2a00::7"],
    ['GetInterfaceIP "^eth0$"', "10.0.0.5"],
    ['GetInterfaceIP "lo"', ""],
    ['GetInterfaceIPs "lo"', "127.0.0.1 ::1"],
    ['GetPrivateInterfaces | include "network" "172.16.0.0/12|192.168.0.0/16" | attr "address"', "172.17.0.1"],
    [
      'GetAllInterfaces | include "flags" "forwardable|up" | exclude "type" "IPv6" | join "name" ","',
      "docker0,eth0,eth1",
    ],
    ['GetAllInterfaces | include "rfc" "1918" | sort "-size" | join "string" " "', "10.0.0.5/24 172.17.0.1/16"],
    [
      'GetAllInterfaces | sort "address" | offset 1 | limit 4 | join "address" " "',
      "10.0.0.5 127.0.0.1 172.17.0.1 ::1",
    ],
    ['GetAllInterfaces | sort "-address" | limit 3 | join "address" " "', "fe80::1 fd00::5 2a00::7"],
    ['GetDefaultInterfaces | unique "name" | join "name" " "', "eth0"],
  ])("gives for %s: %j", (expression, expected) => {
    expect(select(expression)).toBe(expected);
  });

  it.each([
    ['GetAllInterfaces | math "address" "+1"', "it has only the functions GetAllInterfaces"],
    ['GetAllInterfaces | attr "hex"', "the attribute must be one of address"],
    ['GetAllInterfaces | include "network" "ten"', "a network must have a form"],
    ['GetAllInterfaces | include "constructor" "x"', "the selector must be one of"],
  ])("refuses %s", (expression, message) => {
    expect(() => select(expression)).toThrow(message);
  });
});
