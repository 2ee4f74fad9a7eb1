/**
 * Creates files and directories on Windows with an access list that names only this user. The list is there from the first
 * moment, because a handle that another user had opened earlier would keep its rights.
 */
import { toNamespacedPath } from "node:path";
import { loadFfi, wideText, windowsLibrary } from "./windows-library.ts";

const CURRENT_PROCESS_TOKEN = BigInt.asUintN(64, -4n);
const INVALID_HANDLE = BigInt.asUintN(64, -1n);
const TOKEN_USER = 1;
const TOKEN_USER_BYTES = 128;
const SDDL_REVISION = 1;
const SECURITY_ATTRIBUTES_BYTES = 24;
const GENERIC_WRITE = 0x4000_0000;
const CREATE_NEW = 1;
const FILE_ATTRIBUTE_NORMAL = 0x80;

/** Returns false if the path exists or cannot be created. */
export function createForUser(path: string, kind: "file" | "directory"): boolean {
  const kernel = windowsLibrary("kernel32", {
    CreateFileW: { arguments: ["pointer", "u32", "u32", "pointer", "u32", "u32", "pointer"], return: "pointer" },
    CreateDirectoryW: { arguments: ["pointer", "pointer"], return: "i32" },
    CloseHandle: { arguments: ["pointer"], return: "i32" },
    LocalFree: { arguments: ["pointer"], return: "pointer" },
  });
  // P: the folder above adds no entries. OICI: all that is created in a directory inherits this one. FA: full access.
  const descriptor = securityDescriptor(`D:P(A;${kind === "directory" ? "OICI" : ""};FA;;;${userSid()})`);
  const attributes = Buffer.alloc(SECURITY_ATTRIBUTES_BYTES);
  attributes.writeUInt32LE(SECURITY_ATTRIBUTES_BYTES, 0);
  attributes.writeBigUInt64LE(descriptor, 8);
  const name = wideText(toNamespacedPath(path));
  try {
    if (kind === "directory") return kernel.CreateDirectoryW(name, attributes) !== 0;
    const handle = kernel.CreateFileW(name, GENERIC_WRITE, 0, attributes, CREATE_NEW, FILE_ATTRIBUTE_NORMAL, null);
    return handle !== INVALID_HANDLE && kernel.CloseHandle(handle) !== 0;
  } finally {
    kernel.LocalFree(descriptor);
  }
}

/** Returns a pointer that the caller frees. */
function securityDescriptor(text: string): bigint {
  const { ConvertStringSecurityDescriptorToSecurityDescriptorW: convert } = windowsLibrary("advapi32", {
    ConvertStringSecurityDescriptorToSecurityDescriptorW: {
      arguments: ["pointer", "u32", "pointer", "pointer"],
      return: "i32",
    },
  });
  const result = Buffer.alloc(8);
  if (convert(wideText(text), SDDL_REVISION, result, null) === 0) throw new Error("Windows made no access list");
  return result.readBigUInt64LE();
}

let knownSid: string | undefined;

/** Returns this user's security identifier, such as `S-1-5-21-…`. */
function userSid(): string {
  if (knownSid !== undefined) return knownSid;
  const { GetTokenInformation, ConvertSidToStringSidA } = windowsLibrary("advapi32", {
    GetTokenInformation: { arguments: ["pointer", "i32", "pointer", "u32", "pointer"], return: "i32" },
    ConvertSidToStringSidA: { arguments: ["pointer", "pointer"], return: "i32" },
  });
  // The structure points into itself, so its bytes must not move as those of a small Buffer can.
  const user = Buffer.from(new ArrayBuffer(TOKEN_USER_BYTES));
  const result = Buffer.alloc(8);
  const isKnown =
    GetTokenInformation(CURRENT_PROCESS_TOKEN, TOKEN_USER, user, user.length, result) !== 0 &&
    ConvertSidToStringSidA(user.readBigUInt64LE(), result) !== 0;
  knownSid = (isKnown ? loadFfi().toString(result.readBigUInt64LE()) : null) ?? undefined;
  if (knownSid === undefined) throw new Error("Windows does not name the user of this process");
  return knownSid;
}
