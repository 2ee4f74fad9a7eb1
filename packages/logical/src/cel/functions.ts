/** The functions that OpenBao adds to CEL. */
import { type CelFunc, CelScalar, celFunc, isCelList, isCelMap, isCelUint } from "@bufbuild/cel";
import { fromJsonString } from "@bufbuild/protobuf";
import { ValueSchema } from "@bufbuild/protobuf/wkt";
import { orUndefined } from "@strongroom/runtime";

const { BOOL, DYN } = CelScalar;

export const FUNCTIONS: readonly CelFunc[] = [
  celFunc(
    "check_valid_email",
    [DYN],
    BOOL,
    (text) => typeof text === "string" && /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z0-9.-]+$/i.test(text),
  ),
  celFunc(
    "decode_json",
    [DYN],
    DYN,
    (text) => typeof text === "string" && (orUndefined(() => fromJsonString(ValueSchema, text)) ?? false),
  ),
  celFunc("encode_json", [DYN], DYN, (value) => orUndefined(() => JSON.stringify(plain(value))) ?? false),
];

function plain(value: unknown): unknown {
  if (isCelList(value)) return Array.from(value, plain);
  if (isCelMap(value)) return Object.fromEntries(Array.from(value, ([key, member]) => [plain(key), plain(member)]));
  if (isCelUint(value)) return Number(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (typeof value === "object" && value !== null) throw new TypeError("the value has no JSON form");
  return typeof value === "bigint" ? Number(value) : value;
}
