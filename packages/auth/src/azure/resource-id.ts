/** The IDs of Azure's resources, and the names in them. Azure ignores their case. */

export type ResourceId = {
  readonly subscription: string;
  readonly group: string;
  /** In lower case, such as `microsoft.compute/virtualmachines`. */
  readonly type: string;
  readonly name: string;
  /** The whole ID. */
  readonly path: string;
};

export const MACHINE = "microsoft.compute/virtualmachines";
export const SCALE_SET = "microsoft.compute/virtualmachinescalesets";
export const IDENTITY = "microsoft.managedidentity/userassignedidentities";

/** True for a text that is safe as one segment of a URL, and as a value in a policy's template. */
export function isName(text: string): boolean {
  return /^[\p{L}\p{N}_.()-]{1,260}$/u.test(text) && !text.endsWith(".");
}

export function isSame(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

/** Returns undefined unless `text` is the ID of a resource in a group. An instance of a scale set stands for its set. */
export function parseResourceId(text: string): ResourceId | undefined {
  const [root, ...all] = text.split("/");
  const segments = isSame(all.slice(5, 7).join("/"), SCALE_SET) ? all.slice(0, 8) : all;
  const [, subscription = "", , group = "", , provider = "", ...rest] = segments;
  const hasForm = isSame([root, all[0], all[2], all[4]].join("/"), "/subscriptions/resourcegroups/providers");
  if (!hasForm || rest.length === 0 || rest.length % 2 === 1 || !segments.every(isName)) return undefined;
  const type = [provider, ...rest.filter((_, i) => i % 2 === 0)].join("/").toLowerCase();
  return { subscription, group, type, name: rest.at(-1) ?? "", path: `/${segments.join("/")}` };
}
