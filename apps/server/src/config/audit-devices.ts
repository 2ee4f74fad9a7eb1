/** The `audit "TYPE" "PATH"` blocks of a configuration: OpenBao's declarative audit devices. */
import { DeviceOptionError, parseDevice } from "@strongroom/audit";
import type { ConfiguredAuditDevice } from "@strongroom/core";
import { type Block, ConfigError, ObjectReader } from "@strongroom/hcl/config";

/** Reads the `audit` blocks. Throws `ConfigError` for a mistake, also for options that the device's type rejects. */
export function readAuditDevices(reader: ObjectReader, warnings: string[]): readonly ConfiguredAuditDevice[] {
  return reader
    .blocks("audit")
    .flatMap(({ label: type, body, at }) =>
      new ObjectReader({ kind: "object", entries: [{ key: type, value: body, at }], at }, "audit", warnings)
        .blocks(type)
        .map((device) => readDevice(type, device, warnings)),
    );
}

function readDevice(type: string, { label: path, body, at }: Block, warnings: string[]): ConfiguredAuditDevice {
  const reader = new ObjectReader(body, `audit ${JSON.stringify(type)} ${JSON.stringify(path)}`, warnings);
  const device = {
    type,
    path: `${path.replace(/\/$/, "")}/`,
    description: reader.string("description") ?? "",
    local: reader.boolean("local") ?? false,
    options: Object.fromEntries(reader.stringMap("options") ?? []),
  };
  reader.finish();
  if (!/^[\w.-]+(?:\/[\w.-]+)*\/$/.test(device.path))
    throw new ConfigError("the path of an audit device consists of letters, digits, -, _ and .", at);
  try {
    parseDevice(type, device.options);
  } catch (error) {
    if (error instanceof DeviceOptionError) throw new ConfigError(error.message, at);
    throw error;
  }
  return device;
}
