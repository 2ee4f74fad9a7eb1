/**
 * The functions of a PKCS #11 library, found through `C_GetFunctionList`, which is the only name that some libraries
 * export. Node can call a function only by its name, so a function without one is called through the system's libffi.
 */
import type { DynamicLibrary } from "node:ffi";
import { orUndefined } from "@strongroom/runtime";

export type Ffi = typeof import("node:ffi");

/** The position of each function in `CK_FUNCTION_LIST`, and its arguments. */
const FUNCTIONS = {
  C_Initialize: [0, ["pointer"]],
  C_GetSlotList: [4, ["u8", "pointer", "pointer"]],
  C_GetTokenInfo: [6, ["u64", "pointer"]],
  C_OpenSession: [12, ["u64", "u64", "pointer", "pointer", "pointer"]],
  C_CloseSession: [13, ["u64"]],
  C_Login: [18, ["u64", "u64", "pointer", "u64"]],
  C_FindObjectsInit: [26, ["u64", "pointer", "u64"]],
  C_FindObjects: [27, ["u64", "pointer", "u64", "pointer"]],
  C_FindObjectsFinal: [28, ["u64"]],
  C_EncryptInit: [29, ["u64", "pointer", "u64"]],
  C_Encrypt: [30, ["u64", "pointer", "u64", "pointer", "pointer"]],
  C_DecryptInit: [33, ["u64", "pointer", "u64"]],
  C_Decrypt: [34, ["u64", "pointer", "u64", "pointer", "pointer"]],
} as const;

export type FunctionName = keyof typeof FUNCTIONS;
export type Argument = bigint | number | Uint8Array | null;
/** Returns the function's `CK_RV`. */
type NativeFunction = (...args: readonly Argument[]) => bigint;
export type FunctionList = Readonly<Record<FunctionName, NativeFunction>>;

const WORD_BYTES = 8;
const LIBFFI_NAMES = ["libffi.so.8", "libffi.so.7", "libffi.so.6"];
/** libffi's `FFI_DEFAULT_ABI` on the two supported processors. */
const DEFAULT_ABI = process.arch === "arm64" ? 1 : 2;
/** More than libffi's description of a call takes on either processor. */
const CALL_INTERFACE_BYTES = 128;

/**
 * Loads the functions of a PKCS #11 library. Throws if the library cannot be loaded, or if it is no PKCS #11 library.
 */
export function loadFunctionList(ffi: Ffi, path: string): FunctionList {
  const library = new ffi.DynamicLibrary(path);
  const list = new BigUint64Array(1);
  const result = bind(library, "C_GetFunctionList", ["pointer"])(bytesOf(list));
  const [listAddress = 0n] = list;
  if (result !== 0n || listAddress === 0n) throw new Error(`C_GetFunctionList failed: 0x${result.toString(16)}`);
  let libffi: DynamicLibrary | undefined;
  for (const name of LIBFFI_NAMES) libffi ??= orUndefined(() => new ffi.DynamicLibrary(name));
  const functions = Object.entries(FUNCTIONS).map(([name, [position, types]]) => {
    // The list begins with a version, which is padded to one word.
    const address = ffi.getUint64(listAddress, WORD_BYTES * (1 + position));
    if (address === 0n) throw new Error(`it has no ${name}`);
    const exported = orUndefined(() => library.getSymbol(name));
    if (exported !== address && libffi !== undefined) return [name, byAddress(ffi, libffi, address)];
    if (exported === undefined) throw new Error("it exports only a function list, which needs libffi: install that");
    return [name, bind(library, name, types)];
  });
  // A library is unloaded when its object is collected.
  return Object.assign(Object.fromEntries(functions) as FunctionList, { library });
}

export function bytesOf({ buffer }: BigUint64Array): Uint8Array {
  return new Uint8Array(buffer);
}

/** Passes each argument as one word: both processors hand integers and pointers over in the same registers. */
function byAddress(ffi: Ffi, libffi: DynamicLibrary, address: bigint): NativeFunction {
  const word = libffi.getSymbol("ffi_type_uint64");
  const prepare = bind(libffi, "ffi_prep_cif", ["pointer", "u32", "u32", "pointer", "pointer"]);
  const call = bind(libffi, "ffi_call", ["pointer", "pointer", "pointer", "pointer"]);
  return (...args) => {
    const values = BigUint64Array.from(args, (arg) =>
      arg instanceof Uint8Array ? ffi.getRawPointer(arg) : BigInt(arg ?? 0),
    );
    const first = ffi.getRawPointer(bytesOf(values));
    const pointers = bytesOf(values.map((_, i) => first + BigInt(WORD_BYTES * i)));
    const types = bytesOf(values.map(() => word));
    const callInterface = new Uint8Array(CALL_INTERFACE_BYTES);
    const status = BigInt.asUintN(32, prepare(callInterface, DEFAULT_ABI, args.length, word, types));
    if (status !== 0n) throw new Error(`libffi cannot prepare a call: ${status}`);
    const result = new BigUint64Array(1);
    call(callInterface, address, bytesOf(result), pointers);
    // libffi had only the addresses of these, so they must live until here.
    for (const kept of [values, types, ...args]) if (ArrayBuffer.isView(kept)) kept.at(0);
    return result[0] ?? 0n;
  };
}

function bind(library: DynamicLibrary, name: string, types: readonly ("u8" | "u32" | "u64" | "pointer")[]) {
  return library.getFunction(name, { arguments: types, return: "u64" }) as unknown as NativeFunction;
}
