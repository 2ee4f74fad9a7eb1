/** The earlier paths of a leaked secret, its copies and promotions, and the new path of one that has moved away. */
import type { ReactNode } from "react";
import { Link } from "wouter";
import { Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import type { RelatedPath } from "../audit/trail.ts";
import { incidentHref } from "./links.tsx";

const SHOWN = 20;
const SENTENCES: Readonly<Record<RelatedPath["kind"], readonly [string, string]>> = {
  moved_from: ["It was moved from", "The readers there are listed."],
  copied_from: ["It was copied from", "The readers there are listed. Replace the value there too."],
  copied_to: ["It was copied to", "The readers there are listed. Replace the value there too."],
  moved_to: ["A secret at this path was moved to", "Its later readers are listed there."],
  promoted: [
    "Keys were promoted between it and",
    "The readers there are listed. Replace the value there too if it is the same.",
  ],
};

export function RelatedPaths({ related }: { readonly related: readonly RelatedPath[] }): ReactNode {
  if (related.length === 0) return null;
  return (
    <Notice tone={related.every(({ kind }) => kind === "moved_from") ? "info" : "warn"}>
      {related.slice(0, SHOWN).map(({ kind, path, name, time }) => (
        <p key={`${kind} ${path} ${time}`}>
          {SENTENCES[kind][0]}{" "}
          {path === "" || kind === "moved_from" ? name : <Link href={incidentHref(path)}>{name}</Link>}{" "}
          <Ago time={time} />. {SENTENCES[kind][1]}
        </p>
      ))}
      {related.length > SHOWN && <p>The command below lists {related.length - SHOWN} more.</p>}
    </Notice>
  );
}
