/** The annotations that describe files, as the agent's `template` blocks. */
import { posix } from "node:path";
import { type Annotations, refuse } from "./annotations.ts";
import type { Pod } from "./pod.ts";
import { type Reload, type ReloadParts, readReload } from "./reload.ts";
import { permsOf, readTokenFile, type TokenFile } from "./token-file.ts";

export interface SecretFiles {
  /** The folders that the agent shares with the application, each a volume. The first is the default one. */
  readonly folders: readonly [string, ...string[]];
  readonly templates: readonly Reload[];
  readonly tokenFile: TokenFile | undefined;
}

const DEFAULT_FOLDER = "/vault/secrets";
const TEMPLATE = "agent-inject-template-";
const TEMPLATE_FILE = `${TEMPLATE}file-`;

/** Reads the folder that all files share unless they name their own. Throws `SetupError`. */
export function defaultFolder(annotations: Annotations): string {
  return folderIn(annotations, "secret-volume-path") ?? DEFAULT_FOLDER;
}

/** Throws `SetupError`. */
export function readSecretFiles(annotations: Annotations, pod: Pod, parts: ReloadParts): SecretFiles {
  const shared = defaultFolder(annotations);
  const format = annotations.choice("agent-inject-default-template", ["map", "json"]) ?? "map";
  const preservesCase = annotations.boolean("preserve-secret-case") ?? false;
  const tokenFile = readTokenFile(annotations, pod, shared);
  const folders = new Set<string>();
  const destinations = new Set([tokenFile?.path]);
  const templates = namesOf(annotations).map((name) => {
    const folder = folderIn(annotations, `secret-volume-path-${name}`) ?? shared;
    const keepsCase = annotations.boolean(`preserve-secret-case-${name}`) ?? preservesCase;
    const fileKey = `agent-inject-file-${name}`;
    const destination = posix.join(folder, annotations.text(fileKey) ?? (keepsCase ? name : name.toLowerCase()));
    if (!destination.startsWith(`${folder}/`) || destination.endsWith("/")) {
      refuse(fileKey, `must name a file in ${folder}`);
    }
    if (destinations.has(destination)) refuse(fileKey, `is needed, because two secrets would write ${destination}`);
    destinations.add(destination);
    if (folder !== shared) folders.add(folder);
    return {
      destination,
      ...readSource(annotations, name, format),
      perms: permsOf(annotations, name),
      error_on_missing_key: annotations.boolean(`error-on-missing-key-${name}`),
      ...readReload(annotations, name, parts),
    };
  });
  return { folders: [shared, ...folders], templates, tokenFile };
}

/** A secret's path, a template or a template's file each declare a file. */
function namesOf(annotations: Annotations): string[] {
  const secrets = annotations.suffixes("agent-inject-secret-");
  // A secret may be named `file-x`.
  const templates = annotations
    .suffixes(TEMPLATE)
    .map((name) => (secrets.includes(name) ? name : name.replace(/^file-/, "")));
  return [...new Set([...secrets, ...templates])].sort();
}

function readSource(annotations: Annotations, name: string, format: string): object {
  const path = annotations.text(`agent-inject-secret-${name}`);
  const contents = annotations.text(TEMPLATE + name);
  const source = contents === undefined ? annotations.text(TEMPLATE_FILE + name) : undefined;
  const delimiters = {
    left_delimiter: annotations.text(`agent-template-left-delim-${name}`),
    right_delimiter: annotations.text(`agent-template-right-delim-${name}`),
  };
  if ((contents ?? source) !== undefined) return { contents, source, ...delimiters };
  const body =
    format === "json" ? "{{ toJSON .Data }}\n" : "{{ range $key, $value := .Data }}{{ $key }}: {{ $value }}\n{{ end }}";
  // A JSON string is also a string of the template language, so the path cannot end it.
  return { contents: `{{ with secret ${JSON.stringify(path)} }}${body}{{ end }}` };
}

function folderIn(annotations: Annotations, key: string): string | undefined {
  const isFolder = (text: string): boolean => text.startsWith("/") && posix.resolve(text) !== "/";
  const text = annotations.checked(key, isFolder, "an absolute path below /");
  return text && posix.resolve(text);
}
