import type { ReactNode } from "react";
import { isSensitive } from "../api/command-line.ts";
import { isObject, type Json, textOf } from "../api/json.ts";
import { Value } from "../components/copy.tsx";
import { Facts } from "../components/layout.tsx";
import { References } from "../components/references.tsx";
import { Moment } from "../components/time.tsx";
import { readable } from "./readable.ts";

/** Shows the members of a response. Those whose names suggest a secret are masked, at any depth. */
export function Result({ data }: { readonly data: Json }): ReactNode {
  const members = isObject(data) ? Object.entries(data) : [["response", data] as const];
  const given = members.filter(([, value]) => value !== null && !["", "[]", "{}"].includes(textOf(value)));
  const shown = (name: string, value: Json): ReactNode => {
    const isSecret = holdsSecret(name, value);
    const known = isObject(data) && !isSecret ? readable(data, name) : undefined;
    if (known === undefined) return <Value name={name} text={textOf(value)} masked={isSecret} />;
    return "time" in known ? <Moment time={known.time} /> : <References {...known} />;
  };
  const facts = given.map(([name, value]) => [name, shown(name, value)]);
  return <Facts facts={Object.fromEntries(facts)} />;
}

function holdsSecret(name: string, value: Json): boolean {
  if (Array.isArray(value)) return value.some((item: Json) => isObject(item) && holdsSecret("", item));
  if (isObject(value))
    return isSensitive(name) || Object.entries(value).some(([key, member]) => holdsSecret(key, member));
  return typeof value === "string" && (isSensitive(name) || name === "barcode");
}
