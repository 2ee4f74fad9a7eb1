/** Finds the mistakes of a configuration and its templates, without a login and without writing anything. */
import { readFileSync } from "node:fs";
import { HAS_FILE_MODES } from "@strongroom/os";
import { asError, asUtf8 } from "@strongroom/runtime";
import { type ConfigContext, type ConfigSource, examineAgentConfig } from "./config/agent-config.ts";
import type { TemplateConfig } from "./config/template-config.ts";
import { DISCARDED } from "./host/output-file.ts";

export interface Findings {
  /** Each of these keeps the agent from starting, except for an unused CA. */
  readonly mistakes: readonly string[];
  readonly warnings: readonly string[];
}

/** With `readsFiles: false`, a template that has a `source` is not checked. */
export async function checkAgent(
  sources: readonly ConfigSource[],
  { readsFiles = true, ...context }: ConfigContext & { readonly readsFiles?: boolean },
): Promise<Findings> {
  const [{ textOf }, { mistakesIn }] = await Promise.all([
    import("@strongroom/template"),
    import("./templates/index.ts"),
  ]);
  const { config, mistakes } = examineAgentConfig(sources, context);
  const templates = [...(config?.templates ?? []), ...(config?.envTemplates ?? [])];
  const ofTemplates = templates.flatMap((template) => {
    const { text } = template;
    const name = template.name || "an unnamed destination";
    if ("contents" in text) return mistakesIn({ ...template, name: `the template for ${name}`, source: text.contents });
    try {
      return readsFiles
        ? mistakesIn({ ...template, name: text.file, source: textOf(asUtf8(readFileSync(text.file))) })
        : [];
    } catch (error) {
      return [`the template for ${name} cannot be read: ${asError(error).message}`];
    }
  });
  const warnings = [...(config?.warnings ?? []), ...(config?.templates ?? []).flatMap(unstatedReaders)];
  const unusedCa = config?.cluster.unusedCa;
  return { mistakes: [...mistakes, ...(unusedCa ? [unusedCa] : []), ...new Set(ofTemplates)], warnings };
}

/** An existing file keeps its mode, so its reader may fail only on a new host, or after a reboot has emptied the folder. */
function unstatedReaders({ destination, mode, user, group }: TemplateConfig): string | [] {
  if ((mode ?? user ?? group) !== undefined || destination === DISCARDED || !HAS_FILE_MODES) return [];
  return `the template for ${destination} has no perms, so only the agent's user and group can read a new file. For another reader, set user, group or perms`;
}
