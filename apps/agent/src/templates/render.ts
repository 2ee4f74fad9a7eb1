/** Compiles and renders one template. */
import { matchesGlob } from "node:path";
import {
  bytesOf,
  FunctionError,
  type Functions,
  parseTemplate,
  renderAsync,
  TemplateError,
  variadic,
} from "@strongroom/template";
import { CONSUL_FUNCTIONS } from "@strongroom/template/consul";
import { existingCertificate, keyOf, type Trials } from "./certificate-trial.ts";
import { completeFiles, HOST_FUNCTIONS } from "./host-functions.ts";
import { SECRET_FUNCTIONS } from "./secret-functions.ts";
import { sockaddrFunction } from "./sockaddr.ts";
import type { AgentTemplate, Rendered, Rendering, RenderParts, TemplateSettings } from "./types.ts";

const FUNCTIONS: Functions<Rendering> = {
  ...CONSUL_FUNCTIONS,
  ...SECRET_FUNCTIONS,
  ...HOST_FUNCTIONS,
  sockaddr: sockaddrFunction(),
};

const CONSUL_NAMES =
  /^(?:key(?:Exists|OrDefault)?|ls|safeLs|tree|safeTree|nodes?|services?|datacenters|partitions|peerings|exportedServices|importedServices|connect|caLeaf|caRoots|by(?:Key|Tag|Meta|Port)|explode)$/;

/** Parses a template. Throws `TemplateError` for a syntax error or an unknown function. */
export function compileTemplate(settings: TemplateSettings): AgentTemplate {
  const { source, name, leftDelimiter, rightDelimiter, functionDenylist = [] } = settings;
  const isDenied = (known: string): boolean => functionDenylist.some((denied) => matchesGlob(known, denied));
  const denied = variadic([], "any", () => {
    throw new FunctionError("the function is disabled by function_denylist");
  });
  const functions = Object.fromEntries(
    Object.entries(FUNCTIONS).map(([known, definition]) => [known, isDenied(known) ? denied : definition]),
  );
  const parsed = parseTemplate(source, { functions, name, leftDelimiter, rightDelimiter, unknownFunction });
  return { settings, parsed, answered: new Set() };
}

/** Returns a message for each unknown function, and for the first syntax error. Nothing after that error can be parsed. */
export function mistakesIn({ source, name, leftDelimiter, rightDelimiter }: TemplateSettings): readonly string[] {
  const mistakes: string[] = [];
  const reported = new Set<string>();
  const refuseOnce = (unknown: string): string | undefined => {
    if (reported.has(unknown)) return undefined;
    reported.add(unknown);
    return unknownFunction(unknown);
  };
  // Each pass gets past one more unknown function.
  while (mistakes.length === reported.size) {
    try {
      parseTemplate(source, { functions: FUNCTIONS, name, leftDelimiter, rightDelimiter, unknownFunction: refuseOnce });
      break;
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      mistakes.push(error.message);
    }
  }
  return mistakes;
}

function unknownFunction(name: string): string {
  if (CONSUL_NAMES.test(name)) return `the function "${name}" needs Consul, which the agent does not support`;
  if (name.startsWith("nomad")) return `the function "${name}" needs Nomad, which the agent does not support`;
  if (name === "plugin" || name.startsWith("spew_")) return `the function "${name}" is not supported`;
  const hint = Object.hasOwn(FUNCTIONS, `sprig_${name}`) ? `; use "sprig_${name}"` : "";
  return `there is no function "${name}"${hint}`;
}

/** Renders a template. Throws `TemplateError`, and the errors of the reader as they are. */
export async function renderTemplate(template: AgentTemplate, parts: RenderParts): Promise<Rendered> {
  const trials: Trials = {
    templates: parts.templates ?? [],
    run: (other, certificate) => trial(other, parts, certificate),
  };
  const rendering = start(template, parts, async (request) => {
    const key = keyOf(request);
    const existing = template.answered.has(key) ? undefined : await existingCertificate(request, template, trials);
    const certificate = await parts.reader.certificate(request.path, request.parameters, existing);
    template.answered.add(key);
    return certificate;
  });
  const text = await run(template, rendering);
  return { bytes: bytesOf(text), files: await completeFiles(rendering), inputs: rendering.inputs };
}

function start({ settings }: AgentTemplate, parts: RenderParts, certificate: Rendering["certificate"]): Rendering {
  const { clock, entropy, env, reader, keep } = parts;
  return { clock, entropy, env, reader, keep, settings, certificate, files: new Map(), inputs: new Map() };
}

function run({ parsed, settings }: AgentTemplate, context: Rendering): Promise<string> {
  const { errorOnMissingKey: isError } = settings;
  const written = isError ? "error" : "zero";
  return renderAsync(parsed, null, { context, missingKey: isError === undefined ? "testable" : written });
}

/** A trial writes nothing to the server. */
async function trial(
  template: AgentTemplate,
  parts: RenderParts,
  certificate: Rendering["certificate"],
): ReturnType<Trials["run"]> {
  const rendering = start(template, parts, certificate);
  const reader: Rendering["reader"] = {
    list: (path) => parts.reader.list(path),
    secret: (path, parameters) =>
      parameters === undefined
        ? parts.reader.secret(path)
        : Promise.reject(new FunctionError("a trial does not write")),
  };
  try {
    const bytes = bytesOf(await run(template, { ...rendering, reader, keep: undefined }));
    const { destination } = template.settings;
    return [...(await completeFiles(rendering)), ...(destination === undefined ? [] : [{ path: destination, bytes }])];
  } catch {
    // The template's own rendering reports the failure, if it has one too.
    return undefined;
  }
}
