import type { ReactNode } from "react";
import { isObject, type Json, type JsonObject, textOf } from "../api/json.ts";
import { Value } from "./copy.tsx";
import { Facts } from "./layout.tsx";
import { Notice } from "./states.tsx";

/** Shows a response that cannot be fetched again. Its origin is unknown, so every text in it is masked. */
export function OneTimeResult({ response }: { readonly response: Json }): ReactNode {
  const values = Object.entries(valuesOf(response)).map(([name, value]) => [
    name,
    <Value key={name} name={name} text={textOf(value)} masked={!isPlain(value)} />,
  ]);
  if (values.length === 0) return <Notice tone="good">Done. The response has no values.</Notice>;
  return (
    <>
      <Notice tone="warn">This is shown only once. Copy what you need before you leave the page.</Notice>
      <Facts facts={Object.fromEntries(values)} />
    </>
  );
}

function valuesOf(response: Json): JsonObject {
  if (!isObject(response)) return response === null ? {} : { response };
  if (!("request_id" in response)) return response;
  const { data, auth, wrap_info: wrapping, lease_id: leaseId } = response;
  if (isObject(auth)) return { token: auth["client_token"] ?? "" };
  if (isObject(wrapping)) return { "wrapping token": wrapping["token"] ?? "" };
  if (!isObject(data)) return {};
  const isVersioned = isObject(data["data"]) && isObject(data["metadata"]);
  return { ...(isVersioned ? (data["data"] as JsonObject) : data), ...(leaseId ? { lease_id: leaseId } : {}) };
}

function isPlain(value: Json): boolean {
  return value === null || value === "" || typeof value === "boolean";
}
