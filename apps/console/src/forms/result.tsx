import type { ReactNode } from "react";
import { isObject, type Json, textOf } from "../api/json.ts";
import { Value } from "../components/copy.tsx";
import { DownloadButton } from "../components/download.tsx";
import { Facts } from "../components/layout.tsx";
import { References } from "../components/references.tsx";
import { Moment } from "../components/time.tsx";
import type { Secrets } from "./endpoint.ts";
import { readable } from "./readable.ts";

const PEM = /^-----BEGIN [A-Z ]+-----\n/;

/** Shows the members of a response. Those that `secrets` names are masked, at any depth. */
export function Result({ data, secrets }: { readonly data: Json; readonly secrets: Secrets }): ReactNode {
  const members = isObject(data) ? Object.entries(data) : [["response", data] as const];
  const given = members.filter(([, value]) => isGiven(value));
  const shown = (name: string, value: Json): ReactNode => {
    const isSecret =
      secrets === "texts" ? name !== "keys" && holdsText(value) : secrets.includes(name) || holdsSecret(value, secrets);
    const known = isObject(data) && !isSecret ? readable(data, name) : undefined;
    if (known !== undefined) return "time" in known ? <Moment time={known.time} /> : <References {...known} />;
    const pem = pemOf(value);
    return (
      <>
        <Value name={name} text={pem ?? textOf(value)} masked={isSecret} />
        {pem && <DownloadButton file={`${name}.pem`} text={pem} label={`Download ${name}`} />}
      </>
    );
  };
  const facts = given.map(([name, value]) => [name, shown(name, value)]);
  return <Facts facts={Object.fromEntries(facts)} />;
}

/** False for the empty values, which a result leaves out. */
export function isGiven(value: Json): boolean {
  return value !== null && !["", "[]", "{}"].includes(textOf(value));
}

/** Returns a certificate, a key or a chain as the text of its file. Undefined for any other value. */
function pemOf(value: Json): string | undefined {
  const blocks: readonly Json[] = Array.isArray(value) ? value : [value];
  const isPem = (block: Json): block is string => typeof block === "string" && PEM.test(block);
  return blocks.every(isPem) ? blocks.map((block) => block.trimEnd()).join("\n") : undefined;
}

function holdsText(value: Json): boolean {
  if (Array.isArray(value)) return value.some(holdsText);
  return isObject(value) ? Object.values(value).some(holdsText) : typeof value === "string";
}

/** A private key may also be part of a bundle of certificates. */
function holdsSecret(value: Json, secrets: readonly string[]): boolean {
  if (typeof value === "string") return value.includes("PRIVATE KEY-----");
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([key, member]) => secrets.includes(key) || holdsSecret(member as Json, secrets));
}
