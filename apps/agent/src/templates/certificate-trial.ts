/**
 * Decides whether the certificate in the files of an earlier run can stay. Its parts are guessed from those files, and a
 * template may have dropped some. It therefore stays only if the templates render exactly the same files with it.
 */
import type { Certificate } from "@strongroom/delivery";
import { distinctOutputs, type OutputFile, readOutput } from "../host/output-file.ts";
import { findCertificate } from "./existing-certificate.ts";
import type { AgentTemplate, CertificateRequest, Rendering } from "./types.ts";

export interface Trials {
  /** All templates of the agent. One may hold a certificate and another its key. */
  readonly templates: readonly AgentTemplate[];
  /** Returns the files that a template would write with these certificates, or `undefined` if it fails. */
  run(template: AgentTemplate, certificate: Rendering["certificate"]): Promise<readonly OutputFile[] | undefined>;
}

/** Stands for the content of every PEM block in a trial. It is one line of base64 that decodes to valid DER. */
const MARKER = "MApzdHJvbmdyb29t";
const EMPTY_DER = "MAA=";

/** Equal for equal requests, whatever the order of their arguments. */
export function keyOf({ path, parameters }: CertificateRequest): string {
  const names = Object.keys(parameters).sort();
  return JSON.stringify([path, ...names.map((name) => [name, parameters[name]])]);
}

/** Returns null if a new certificate is needed. */
export async function existingCertificate(
  request: CertificateRequest,
  own: AgentTemplate,
  trials: Trials,
): Promise<Certificate | null> {
  const { certificate, holders } = await search(request, own, trials);
  if (certificate === undefined) return null;
  for (const template of holders) {
    const outputs = await trials.run(template, async (other) =>
      keyOf(other) === keyOf(request)
        ? certificate
        : ((await search(other, template, trials)).certificate ?? standIn(EMPTY_DER)),
    );
    if (outputs === undefined) return null;
    if (distinctOutputs(outputs).some(({ path, bytes }) => readOutput(path)?.equals(bytes) !== true)) return null;
  }
  return certificate;
}

/**
 * Finds the certificate and the templates that hold parts of it. The paths of `writeToFile` may be computed, so each
 * template with `pkiCert` is rendered with a marker in place of this certificate. The marker shows which files hold it.
 */
async function search(
  request: CertificateRequest,
  own: AgentTemplate,
  trials: Trials,
): Promise<{ readonly certificate: Certificate | undefined; readonly holders: readonly AgentTemplate[] }> {
  const paths = new Set<string>();
  const holders = new Set([own]);
  for (const template of new Set([own, ...trials.templates])) {
    if (!template.settings.source.includes("pkiCert")) continue;
    const outputs = await trials.run(template, async (other) =>
      standIn(keyOf(other) === keyOf(request) ? MARKER : EMPTY_DER),
    );
    for (const { path } of outputs?.filter(({ bytes }) => Buffer.from(bytes).includes(MARKER)) ?? []) {
      paths.add(path);
      holders.add(template);
    }
  }
  const needsIssuer = [...holders].some(({ settings }) => settings.source.includes(".CA"));
  const certificate = await findCertificate([...paths], { parameters: request.parameters, needsIssuer });
  return { certificate, holders: [...holders] };
}

function standIn(base64: string): Certificate {
  const block = (label: string): string => `-----BEGIN ${label}-----\n${base64}\n-----END ${label}-----`;
  const certificate = block("CERTIFICATE");
  return { certificate, privateKey: block("PRIVATE KEY"), issuingCa: certificate, caChain: [certificate] };
}
