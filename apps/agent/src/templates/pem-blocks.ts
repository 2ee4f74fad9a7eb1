/** Finds PEM blocks in any text, such as an indented part of a YAML file. Each is returned as Go would print it. */
import { toPem, usablePem } from "@strongroom/x509/pem";

export function certificatesIn(text: string): string[] {
  return usablePem(text, ["certificate"]).map(({ der }) => toPem("CERTIFICATE", der));
}

export function keysIn(text: string): string[] {
  return usablePem(text, ["private key"]).map(({ label, der }) => toPem(label, der));
}
