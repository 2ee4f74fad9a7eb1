/** Finds the mistakes of a configuration and its templates, without a login and without writing anything. */
import { readFileSync } from "node:fs";
import { asError, asUtf8 } from "@strongroom/runtime";
import { type ConfigContext, type ConfigSource, examineAgentConfig } from "./config/agent-config.ts";

export interface Findings {
  /** Each of these keeps the agent from starting. */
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
  return { mistakes: [...mistakes, ...new Set(ofTemplates)], warnings: config?.warnings ?? [] };
}
