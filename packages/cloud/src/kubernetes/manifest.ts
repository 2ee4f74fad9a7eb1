/** Parts of Kubernetes objects that operators write into fields, in YAML or JSON. */
import { LogicalError } from "@strongroom/runtime";

const MAX_LENGTH = 64 * 1024;

/** Parses a manifest in JSON or YAML. Throws `LogicalError` unless the text is one object. */
export async function parseManifest(
  text: string,
  { field }: { readonly field: string },
): Promise<Readonly<Record<string, unknown>>> {
  if (text.length > MAX_LENGTH)
    throw new LogicalError("invalid_field", `${field} is longer than ${MAX_LENGTH} characters`);
  const { default: yaml } = await import("yaml");
  let cause: unknown;
  try {
    const value: unknown = yaml.parse(text, { logLevel: "error" });
    if (isRecord(value)) return value;
  } catch (error) {
    cause = error;
  }
  throw new LogicalError("invalid_field", `${field} must be an object in YAML or JSON`, { cause });
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}
