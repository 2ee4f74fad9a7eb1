/** Times and durations as people read them. */
import { type ReactNode, useEffect, useState } from "react";
import { UNITS } from "./time-units.ts";

const relative = new Intl.RelativeTimeFormat("en");
const absolute = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

/** Returns the time in milliseconds, and renders again after each period. */
export function useNow(everyMs: number): number {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  return Date.now();
}

/** Shows a time of the API as "3 hours ago" or "in 2 days", with the exact time as its tooltip. */
export function Ago({ time }: { readonly time: string }): ReactNode {
  const seconds = (Date.parse(time) - useNow(10_000)) / 1000;
  const [unit, size] = UNITS.find(([, each]) => Math.abs(seconds) >= each) ?? ["second", 1];
  return (
    <time className="nowrap" dateTime={time} title={absolute.format(new Date(time))}>
      {Math.abs(seconds) < 5 ? "just now" : relative.format(Math.round(seconds / size), unit)}
    </time>
  );
}

/** Shows a time of the API in the browser's time zone. */
export function Moment({ time }: { readonly time: string }): ReactNode {
  return (
    <time className="nowrap" dateTime={time} title={time}>
      {absolute.format(new Date(time))}
    </time>
  );
}

/** Shows the end of a token or a membership, if it has one. */
export function Until({ time }: { readonly time: string | null | undefined }): ReactNode {
  return (
    time && (
      <div className="muted small">
        until <Moment time={time} />
      </div>
    )
  );
}
