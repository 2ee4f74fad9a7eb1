/** Reads the keys of a service from a keytab in MIT's format 0x502, which ktutil, kadmin and ktpass write. */
import { invalidField, LogicalError } from "@strongroom/logical";
import { ByteReader } from "@strongroom/runtime";
import { isSupported, type Key } from "./encryption.ts";
import type { KerberosSettings } from "./rows.ts";

export interface ServiceKey extends Key {
  readonly realm: string;
  /** The parts of the principal's name, such as `HTTP` and a host. */
  readonly name: readonly string[];
}

const FORMAT = 0x502;
/** Type of the name, time of creation, version of the key. */
const SKIPPED_BYTES = 4 + 4 + 1;

/** All versions of the AES keys of `service_account`. Throws `LogicalError` if there are none. */
export function serviceKeys(settings: KerberosSettings): readonly ServiceKey[] {
  const { keytab, service_account: account, remove_instance_name: removesInstance } = settings;
  const keys = parseKeytab(Buffer.from(keytab, "base64")).filter(({ name, realm }) => {
    const spellings = removesInstance ? [name.join("/"), name[0]] : [name.join("/")];
    return spellings.some((spelling) => account === spelling || account === `${spelling}@${realm}`);
  });
  if (keys.some(isSupported)) return keys.filter(isSupported);
  const reason = keys.length === 0 ? "no key" : "no AES key (RC4 and DES are not supported)";
  throw invalidField(`invalid keytab: it has ${reason} for service_account ${JSON.stringify(account)}`);
}

function parseKeytab(bytes: Buffer): readonly ServiceKey[] {
  const keys: ServiceKey[] = [];
  try {
    const reader = new ByteReader(bytes);
    if (reader.u16() !== FORMAT) throw new RangeError("unknown format");
    while (reader.remaining > 0) {
      const size = reader.u32() | 0; // Signed.
      if (size === 0) break;
      // A negative size marks a deleted entry.
      const entry = reader.raw(Math.abs(size));
      if (size > 0) keys.push(parseEntry(new ByteReader(entry)));
    }
  } catch (cause) {
    throw new LogicalError("invalid_field", "invalid keytab: expected a keytab file in base64", { cause });
  }
  return keys;
}

function parseEntry(entry: ByteReader): ServiceKey {
  const text = (): string => Buffer.from(entry.raw(entry.u16())).toString();
  const components = entry.u16();
  const realm = text();
  const name = Array.from({ length: components }, text);
  entry.raw(SKIPPED_BYTES);
  return { realm, name, type: entry.u16(), bytes: entry.raw(entry.u16()) };
}
