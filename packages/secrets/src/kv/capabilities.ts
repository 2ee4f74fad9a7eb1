/** Checks a token's capabilities on the paths that a copy, a move or a restore stands for. */
import { denied, type MountInfo, type Operation, type OtherPaths, type Touch } from "@strongroom/logical";

/** The path of one endpoint of a secret. */
export interface EndpointPath {
  /** The mount and the section, such as `secret/data/`. */
  readonly folder: string;
  readonly name: string;
  /** Stands for `name` in errors, which show only what the client sent. */
  readonly shownAs: string;
}

type Capability = Parameters<OtherPaths["permission"]>[1];

/** True if the policies grant the capability without conditions. */
export function isGranted(others: OtherPaths, capability: Capability, { folder, name }: EndpointPath): boolean {
  return others.permission(folder + name, capability) === "always";
}

/** True if the policies grant the capability under no condition. */
export function isWithheld(others: OtherPaths, capability: Capability, { folder, name }: EndpointPath): boolean {
  return others.permission(folder + name, capability) === "never";
}

/** Throws `LogicalError` permission_denied unless the token has the capability on the path. */
export function requireCapability(others: OtherPaths, capability: Capability, path: EndpointPath): void {
  if (isGranted(others, capability, path)) return;
  const limit = isWithheld(others, capability, path) ? "" : ", without a gate or a limit on its parameters";
  throw denied(`this token needs the capability "${capability}" on ${shown(path)}${limit}`);
}

/** Declares an operation on one endpoint of a secret. `name` may end in `*`. */
export function touch(mount: MountInfo, operation: Operation, section: string, name: string): Touch {
  return { operation, path: `${mount.path}${section}/${name}` };
}

/** Declares that a secret is written with its settings. */
export function creation(mount: MountInfo, name: string): readonly Touch[] {
  return ["data", "metadata"].map((section) => touch(mount, "create", section, name));
}

/** Quotes the path for an error. */
export function shown({ folder, shownAs }: EndpointPath): string {
  return `"${folder}${shownAs}"`;
}
