/** `sys/audit` and `sys/audit/:path`: the cluster's audit devices. */

import {
  DEVICE_CONDITIONS,
  type DeviceConfig,
  DeviceOptionError,
  PUBLIC_OPTIONS,
  parseDevice,
} from "@strongroom/audit";
import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath, withoutTrailingSlash } from "@strongroom/core/endpoint";
import {
  invalid,
  invalidField,
  type JsonMember,
  type JsonNode,
  type JsonValue,
  publicAddress,
  refused,
  type TextPlace,
} from "@strongroom/logical";
import { asError, uncheckedIn } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namedTrash } from "../common/named-trash.ts";

const PATH = /^[A-Za-z0-9_.-]+(?:\/[A-Za-z0-9_.-]+)*$/;
const MAX_PATH_LENGTH = 256;
const MAX_DEVICES = 64;
const MAX_DESCRIPTION_LENGTH = 1024;

export function auditPath({ auditTable }: Pick<CoreServices, "auditTable">): SystemPath {
  return defineSystemPath({
    pattern: "audit",
    conditions: {
      kinds: [],
      ofNode: (tx, threads) =>
        auditTable.settings(tx).devices.length > 0 ? uncheckedIn(threads, DEVICE_CONDITIONS) : [],
    },
    access: "sudo",
    reply: "top-level",
    operations: {
      read: {
        summary: "Show all audit devices.",
        handler: (context) => {
          const { devices } = auditTable.settings(context.transaction);
          return { kind: "data", data: Object.fromEntries(devices.map((device) => [device.path, deviceBody(device)])) };
        },
      },
    },
    synopsis: "List audit devices.",
    description:
      "Each node writes a stream of its own and delivers it to the devices; a device that fails blocks no request, and later gets the records that the node still keeps.",
  });
}

export function auditDevicePath({
  auditTable,
  dependencies,
}: Pick<CoreServices, "auditTable" | "dependencies">): SystemPath {
  const enable = (transaction: Transaction, device: DeviceConfig): void => {
    const at = device.path;
    auditTable.change(transaction, (state) => {
      const taken = state.devices.find(({ path }) => path.startsWith(at) || at.startsWith(path));
      if (taken !== undefined) throw refused(`path already in use: ${taken.path}`);
      if (state.devices.length >= MAX_DEVICES) throw refused(`there are ${MAX_DEVICES} audit devices already`);
      return { ...state, devices: [...state.devices, device] };
    });
  };
  const trash = namedTrash({
    noun: "audit device",
    path: (at) => `audit/${withoutTrailingSlash(at)}`,
    find: (tx, at) => auditTable.settings(tx).devices.find(({ path }) => path === at),
    // The nodes have forgotten its position, so it begins like a new one.
    put: ({ transaction, nowMs, entropy }, _at, device) =>
      enable(transaction, { ...device, uuid: randomUuid(entropy), enabledMs: nowMs }),
    report: () => ({
      warnings: ["It gets the records from now on, and not those from the time in which it was disabled."],
    }),
  });
  return defineSystemPath({
    pattern: "audit/*path",
    object: { noun: "audit device", list: "audit" },
    trash,
    effect: "access",
    form: { required: ["type"], common: ["options", "description"] },
    names: { path: withoutTrailingSlash },
    access: "sudo",
    fields: {
      path: { type: "string", description: "The device's name, such as file." },
      type: {
        type: "string",
        choices: ["file", "socket", "syslog", "http"],
        description: '"file", "socket", "syslog" or "http".',
        default: "",
      },
      description: {
        type: "string",
        restricts: false,
        size: "medium",
        description: "A description for operators.",
        default: "",
      },
      options: {
        type: "json",
        secret: publicOption,
        size: "large",
        description: "Options of the type, such as file_path: an object of strings, numbers and booleans.",
      },
      local: {
        type: "bool",
        lacking: "no-effect",
        description: "There is only one cluster.",
        default: false,
      },
    },
    operations: {
      update: {
        summary: "Enable an audit device.",
        prepare: async (_context, fields) => {
          const { type, options } = deviceOf(fields.get("type"), fields.get("options"));
          if (["true", "1"].includes(options["skip_test"] ?? "")) return;
          try {
            await dependencies.auditDevices.probe(type, options);
          } catch (error) {
            if (error instanceof DeviceOptionError) throw error;
            throw invalid(
              `the device does not accept records (${asError(error).message}); the option skip_test=true enables it anyway`,
            );
          }
        },
        handler: ({ transaction, nowMs, entropy }, fields) => {
          const at = devicePath(fields.get("path"));
          const { type, options } = deviceOf(fields.get("type"), fields.get("options"));
          const device: DeviceConfig = {
            path: at,
            type,
            description: fields.get("description").slice(0, MAX_DESCRIPTION_LENGTH),
            options,
            local: fields.get("local"),
            uuid: randomUuid(entropy),
            enabledMs: nowMs,
          };
          enable(transaction, device);
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Disable an audit device.",
        handler: (context, fields) => {
          const { transaction } = context;
          const at = devicePath(fields.get("path"));
          trash.keep(context, at);
          if (auditTable.settings(transaction).devices.every(({ path }) => path !== at)) return { kind: "empty" };
          auditTable.change(transaction, (state) => ({
            ...state,
            devices: state.devices.filter(({ path }) => path !== at),
          }));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Enable and disable audit devices.",
    description:
      "A device is tested on the node that gets the request, and enabled on all nodes. It gets the records from then on. A node on which " +
      "it fails keeps the records for it, up to the retention limit.",
  });
}

/** A device in Vault's format, without its secret options. */
function deviceBody({ path, type, description, options, local }: DeviceConfig): JsonValue {
  const shown = Object.entries(options).flatMap(([name, value]) => {
    if (PUBLIC_OPTIONS.has(name)) return [[name, value]];
    return value === "" ? [] : [[name, "[redacted]"]];
  });
  return { type, description, options: Object.fromEntries(shown), local, path };
}

function publicOption(text: string, { keys }: TextPlace): string | undefined {
  const [name = ""] = keys;
  if (keys.length !== 1 || !PUBLIC_OPTIONS.has(name)) return undefined;
  return name === "uri" ? publicAddress(text) : text;
}

function deviceOf(
  type: string,
  options: JsonNode | undefined,
): { readonly type: string; readonly options: Readonly<Record<string, string>> } {
  if (type === "") throw invalid("audit device type must be specified as a string");
  const given = Object.fromEntries((options === undefined ? [] : optionMembers(options)).map(asTexts));
  parseDevice(type, given);
  return { type, options: given };
}

function optionMembers(options: JsonNode): readonly JsonMember[] {
  if (options.isNull()) return [];
  if (!options.isObject()) throw invalidField("options must be an object");
  return options.members();
}

/** Clients send `true` as well as `"true"`. */
function asTexts({ key, value }: JsonMember): readonly [string, string] {
  const text = value.asString() ?? value.asNumberText() ?? value.asBoolean()?.toString();
  if (text === undefined) throw invalidField("each option must be a string, number or boolean");
  return [key, text];
}

/** Validates the path of a device, and returns it with a trailing slash. */
export function devicePath(text: string | undefined): string {
  const path = (text ?? "").replace(/\/$/, "");
  if (path.length > MAX_PATH_LENGTH || !PATH.test(path) || path.split("/").some((part) => /^\.+$/.test(part))) {
    throw invalid("the path of an audit device consists of letters, digits, -, _ and .");
  }
  return `${path}/`;
}
