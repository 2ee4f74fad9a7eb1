import type { Certificate, JsonObject, Keep, Reader } from "@strongroom/delivery";
import type { Template, World } from "@strongroom/template";
import type { OutputFile } from "../host/output-file.ts";

export interface TemplateSettings {
  readonly source: string;
  /** The name in error messages. */
  readonly name: string;
  /** The file in which `pkiCert` looks for the certificate of an earlier run. */
  readonly destination?: string | undefined;
  readonly leftDelimiter?: string | undefined;
  readonly rightDelimiter?: string | undefined;
  /** With true a template may not even test a missing key, and with false it may also print one. */
  readonly errorOnMissingKey?: boolean | undefined;
  /** The folder outside of which `file` and `writeToFile` fail. */
  readonly sandboxPath?: string | undefined;
  /** The functions that fail when they are called. A name may contain `*`. */
  readonly functionDenylist?: readonly string[] | undefined;
}

export interface AgentTemplate {
  readonly settings: TemplateSettings;
  readonly parsed: Template<Rendering>;
  /** The requests of `pkiCert` that the reader has answered, and for which no file needs to be read again. */
  readonly answered: Set<string>;
}

export interface RenderParts extends World {
  readonly reader: Reader;
  /** Set if the rendering replaces an earlier one, whose names must not vanish. */
  readonly keep?: Keep | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** All templates of the agent. One may hold a certificate and another its key. */
  readonly templates?: readonly AgentTemplate[] | undefined;
}

export interface CertificateRequest {
  readonly path: string;
  readonly parameters: JsonObject;
}

/** The context of the functions during one rendering. */
export interface Rendering extends World, Pick<RenderParts, "env" | "keep"> {
  readonly settings: TemplateSettings;
  readonly reader: Pick<Reader, "secret" | "list">;
  readonly certificate: (request: CertificateRequest) => Promise<Certificate>;
  /** What `writeToFile` has asked for, by absolute path. With `appends`, the bytes follow the file's present content. */
  readonly files: Map<string, OutputFile & { readonly appends: boolean }>;
  readonly inputs: Map<string, string>;
}

export interface Rendered {
  readonly bytes: Uint8Array;
  /** The files of `writeToFile`, each with its whole new content. They have not been written. */
  readonly files: readonly OutputFile[];
  /** The files that `file` has read, each with its `stampOf`. */
  readonly inputs: ReadonlyMap<string, string>;
}
