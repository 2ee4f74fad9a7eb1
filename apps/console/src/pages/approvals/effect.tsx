/** The secrets and keys that a held request adds, changes or removes. */
import type { AffectedSecret, SecretsEffect } from "@strongroom/workflows/responses";
import { FileKey } from "lucide-react";
import type { ReactNode } from "react";
import { type Json, textOf } from "../../api/json.ts";
import { Value } from "../../components/copy.tsx";
import { KeyName, Visible } from "../../components/invisible.tsx";
import { Badge } from "../../components/layout.tsx";
import { Notes } from "../../components/states.tsx";
import "./effect.css";

type Effect = SecretsEffect<Json>;
type Secret = AffectedSecret<Json>;

export const TONES = { added: "good", changed: "warn", written: "warn", removed: "bad" } as const;
const SUMMARY_SECRETS = 3;
const SUMMARY_KEYS = 4;

/** Lists all secrets with their keys, and the values if the effect has them. */
export function EffectList({ effect }: { readonly effect: Effect }): ReactNode {
  const { secrets, more_secrets: more, notes } = effect;
  return (
    <>
      <Notes tone="warn" lines={notes} />
      {secrets.length > 0 && (
        <div className="stack effect">
          {secrets.map((secret) => (
            <SecretKeys key={secret.name} secret={secret} />
          ))}
          {more > 0 && <p className="muted">And {more} more.</p>}
        </div>
      )}
      {secrets.some(({ keys }) => keys?.some(({ kind }) => kind === "written")) && (
        <p className="muted small">A “written” key gets a value, which may be the same as before.</p>
      )}
    </>
  );
}

/** Returns a few lines for a list, such as "db: added POOL; changed URL". The notes are always among them. */
export function summaryOf({ title, secrets, more_secrets: beyond, notes }: Effect): string[] {
  // The title stands above these lines, so a folder that it names is not repeated.
  const folder = secrets[0]?.name.slice(0, secrets[0].name.lastIndexOf("/") + 1) ?? "";
  const isShared = title.includes(folder) && secrets.every(({ name }) => name.startsWith(folder));
  const lines = secrets.slice(0, SUMMARY_SECRETS).map(({ name, kind, keys, more_keys: moreKeys }) => {
    const byKind = [...Map.groupBy(keys ?? [], (key) => key.kind)].map(([each, members]) => {
      const names = members.slice(0, SUMMARY_KEYS).map((key) => key.name);
      return `${each} ${names.join(", ")}${members.length > names.length ? ", …" : ""}`;
    });
    const parts = kind === "removed" || byKind.length === 0 ? [kind] : [...byKind, ...(moreKeys > 0 ? ["…"] : [])];
    return `${isShared ? name.slice(folder.length) : name}: ${parts.join("; ")}`;
  });
  const more = beyond + secrets.length - lines.length;
  return [...lines, ...(more > 0 ? [`And ${more} more.`] : []), ...notes];
}

function SecretKeys({ secret: { name, kind, from, keys, more_keys: more } }: { readonly secret: Secret }): ReactNode {
  const side = (label: string, text: string, value: Json | undefined): ReactNode =>
    value !== undefined && (
      <div className="side">
        <span className="muted small">{label}</span>
        <Value name={text} text={textOf(value)} masked />
      </div>
    );
  return (
    <div>
      <div className="secret-name">
        <FileKey />
        <strong>
          <Visible text={name} />
        </strong>
        {(kind !== "changed" || !keys?.length) && <Badge tone={TONES[kind]}>{kind}</Badge>}
      </div>
      {from && (
        <p className="muted small">
          from <Visible text={from} />
        </p>
      )}
      {keys && keys.length > 0 && (
        <ul aria-label={`Keys of ${name}`}>
          {keys.map((key) => (
            <li key={key.name}>
              <div className="row">
                <KeyName name={key.name} /> <Badge tone={TONES[key.kind]}>{key.kind}</Badge>
              </div>
              {side("Before", `the old ${key.name}`, key.before)}
              {side("After", `the new ${key.name}`, key.after)}
            </li>
          ))}
          {more > 0 && <li className="muted">And {more} more.</li>}
        </ul>
      )}
    </div>
  );
}
