/** The file of `agent-inject-token`. The token gives all that the pod's role does, and not only the pod's files. */
import { posix } from "node:path";
import type { Annotations } from "./annotations.ts";
import type { Container, Pod } from "./pod.ts";

export interface TokenFile {
  readonly path: string;
  readonly mode: string;
}

/** Reads `agent-inject-perms-NAME`. Throws `SetupError`. */
export function permsOf(annotations: Annotations, name: string): string | undefined {
  return annotations.checked(`agent-inject-perms-${name}`, (text) => /^0?[0-7]{3}$/.test(text), "a mode such as 0640");
}

/**
 * The application usually runs as another user than the agent, so the file is open to all if only one user has the folder.
 * Throws `SetupError`.
 */
export function readTokenFile(annotations: Annotations, pod: Pod, folder: string): TokenFile | undefined {
  if (!annotations.boolean("agent-inject-token")) return undefined;
  const path = posix.join(folder, "token");
  const given = permsOf(annotations, "token");
  if (given !== undefined) return { path, mode: given };
  if (usersOf(pod, chosenContainers(annotations)).size <= 1) return { path, mode: "0644" };
  annotations.warn(
    "agent-inject-perms-token",
    "is 0640, because containers of several users get the folder. Name the application in agent-inject-containers, set agent-run-as-same-user, or give a mode",
  );
  return { path, mode: "0640" };
}

/** Undefined if all containers get the shared folders. */
export function chosenContainers(annotations: Annotations): readonly string[] | undefined {
  return annotations
    .text("agent-inject-containers")
    ?.split(",")
    .map((name) => name.trim());
}

/** An image stands for the user that it chooses. Root is left out, since no mode keeps it out. */
function usersOf({ spec }: Pod, chosen: readonly string[] | undefined): ReadonlySet<number | string> {
  const userOf = ({ securityContext, image, name }: Container): number | string =>
    securityContext?.runAsUser ?? spec.securityContext?.runAsUser ?? image ?? name;
  const containers = spec.containers.filter(({ name }) => chosen?.includes(name) !== false);
  return new Set([...containers, ...(spec.initContainers ?? [])].map(userOf).filter((user) => user !== 0));
}
