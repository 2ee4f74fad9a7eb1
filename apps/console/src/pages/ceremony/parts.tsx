/** The parts that the pages of all ceremonies show. */
import { Check, Landmark, Lock, LockOpen, Unplug } from "lucide-react";
import type { ReactNode } from "react";
import { BASE } from "../../api/location.ts";
import { Command, Value } from "../../components/copy.tsx";
import { Badge, Card, type Place } from "../../components/layout.tsx";
import { Ago } from "../../components/time.tsx";
import type { Member } from "./api.ts";

export const CRUMBS: readonly Place[] = [{ text: "Ceremonies", href: "/ceremony" }];

/** Shows which cluster asks for a share, so that a custodian can compare it with the expected one. */
export function Asker({ name }: { readonly name: string | undefined }): ReactNode {
  return (
    <div className="beside asker">
      <span className="emblem info">
        <Landmark />
      </span>
      <div className="grow">
        <p className="muted small">Requested by the cluster</p>
        <strong>{name || "…"}</strong>
        <code className="muted">{location.origin}</code>
      </div>
    </div>
  );
}

interface TallyProps {
  readonly given: number;
  readonly required: number;
  /** Completes "2 of 3". */
  readonly what: string;
}

export function Tally({ given, required, what }: TallyProps): ReactNode {
  return (
    <div className={given >= required ? "ceremony-tally good" : "ceremony-tally info"}>
      <p role="status">
        <strong>
          {given} of {required}
        </strong>{" "}
        <span className="muted">{what}</span>
      </p>
      <div aria-hidden>
        {Array.from({ length: required }, (_, i) => i + 1).map((place) => (
          <span key={place} data-filled={place <= given} />
        ))}
      </div>
    </div>
  );
}

interface SeatProps {
  readonly name: string;
  readonly isDone: boolean;
  /** The time that follows the text. Empty if there is none. */
  readonly time: string;
  readonly children: ReactNode;
}

/** One custodian in a list of the class `seats`. */
export function Seat({ name, isDone, time, children }: SeatProps): ReactNode {
  return (
    <li className="beside">
      <span className={isDone ? "avatar good" : "avatar"} aria-hidden>
        {isDone ? <Check /> : (/^Share (\d+)$/.exec(name)?.[1] ?? /^./u.exec(name)?.[0])}
      </span>
      <strong className="grow">{name}</strong>
      <span className="muted small">
        {children} {time !== "" && <Ago time={time} />}
      </span>
    </li>
  );
}

export function Nodes({ members }: { readonly members: readonly Member[] }): ReactNode {
  if (members.length === 0) return null;
  return (
    <Card title="Nodes">
      <ul className="ceremony-nodes" aria-label="Nodes" aria-live="polite">
        {members.toSorted(byName).map(({ name, online, sealed }) => {
          const [Icon, tone, text] = !online ? OFFLINE : sealed === false ? OPEN : SEALED;
          return (
            <li key={name} className="stack">
              <span className={`emblem ${tone}`}>
                <Icon />
              </span>
              <strong>{name}</strong>
              <Badge tone={tone}>{text}</Badge>
            </li>
          );
        })}
      </ul>
    </Card>
  );
}

const byName = (a: Member, b: Member): number => a.name.localeCompare(b.name, "en", { numeric: true });

const OPEN = [LockOpen, "good", "Unsealed"] as const;
const SEALED = [Lock, "warn", "Sealed"] as const;
const OFFLINE = [Unplug, "neutral", "Offline"] as const;

/** The link to `page` of the ceremony room, and the command that does the same. */
export function Invitation({ page, words }: { readonly page: string; readonly words: readonly string[] }): ReactNode {
  return (
    <Card title="Invite the custodians">
      <p className="muted">Send them this link. They need their key share, but no login.</p>
      <div className="boxed">
        <Value name="the link" text={`${location.origin}${BASE}/ceremony/${page}`} />
      </div>
      <Command words={words} />
    </Card>
  );
}
