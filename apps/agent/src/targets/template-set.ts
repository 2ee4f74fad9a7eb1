/** The compiled templates of a configuration. */
import { readFileSync } from "node:fs";
import type { KeepingReader, Reader } from "@strongroom/delivery";
import { asError, asUtf8, present } from "@strongroom/runtime";
import { TemplateError, textOf } from "@strongroom/template";
import type { TemplateConfig, TemplateSource } from "../config/template-config.ts";
import { AgentError, orFail } from "../errors.ts";
import type { Parts } from "../parts.ts";
import { type AgentTemplate, compileTemplate, type Rendered, renderTemplate } from "../templates/index.ts";

/** The template does not fit the secrets that it has read, as with a missing key. */
export class TemplateMistake extends AgentError {}

export class TemplateSet {
  readonly #parts: Parts;
  readonly #compiled = new Map<TemplateSource, AgentTemplate>();

  /** Throws `AgentError` for a template that cannot be read or parsed. */
  constructor(sources: readonly (TemplateSource | TemplateConfig)[], parts: Parts) {
    this.#parts = parts;
    for (const source of sources) this.#compiled.set(source, compile(source));
  }

  /** Reads the `source` files again. A template with an error keeps its previous text. */
  reload(): void {
    for (const [source, previous] of this.#compiled) {
      try {
        const next = compile(source);
        if (next.settings.source !== previous.settings.source) this.#compiled.set(source, next);
      } catch (error) {
        this.#parts.logger.error("the template was not reloaded", { error: asError(error) });
      }
    }
  }

  textOf(source: TemplateSource): string {
    return this.#templateOf(source).settings.source;
  }

  /** Throws `TemplateMistake`, or an error that a later attempt may not meet. */
  async render(source: TemplateSource, reader: KeepingReader): Promise<Rendered> {
    const { clock, entropy, environment: env } = this.#parts;
    const template = this.#templateOf(source);
    let missesSecret = false;
    const noting: Reader = {
      list: (...args) => reader.list(...args),
      certificate: (...args) => reader.certificate(...args),
      secret: async (...args) => {
        const secret = await reader.secret(...args);
        missesSecret ||= secret === undefined;
        return secret;
      },
    };
    try {
      return await renderTemplate(template, {
        reader: noting,
        keep: reader.keep,
        clock,
        entropy,
        env,
        templates: [...this.#compiled.values()],
      });
    } catch (cause) {
      throw cause instanceof TemplateError && !missesSecret ? new TemplateMistake(cause.message, { cause }) : cause;
    }
  }

  #templateOf(source: TemplateSource): AgentTemplate {
    return present(this.#compiled.get(source), "every template is compiled at the start");
  }
}

function compile(config: TemplateSource | TemplateConfig): AgentTemplate {
  const { text, name } = config;
  return orFail(`the template for ${name} cannot be used`, () => {
    const source = "file" in text ? textOf(asUtf8(readFileSync(text.file))) : text.contents;
    return compileTemplate({ ...config, source, name: "file" in text ? text.file : name });
  });
}
