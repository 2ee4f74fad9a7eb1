/** The parts that we use of libraries without types. */

declare module "@11ty/eleventy" {
  export interface Configuration {
    setTemplateFormats(formats: readonly string[]): void;
    addTemplate(path: string, template: { data: { permalink: string }; render(): string }): void;
    addPassthroughCopy(targets: Readonly<Record<string, string>>): void;
  }

  export class Eleventy {
    constructor(
      input: string,
      output: string,
      options: { configPath: false; config(configuration: Configuration): void },
    );
    disableLogger(): void;
    write(): Promise<unknown>;
  }
}

declare module "markdown-it-footnote" {
  export default function footnote(markdown: import("markdown-it").MarkdownIt): void;
}
