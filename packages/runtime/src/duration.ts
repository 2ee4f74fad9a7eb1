/** Durations in Go's notation, with `d` for days. */

const UNIT_NANOSECONDS: ReadonlyMap<string, bigint> = new Map([
  ["ns", 1n],
  ["us", 1_000n],
  ["µs", 1_000n],
  ["μs", 1_000n],
  ["ms", 1_000_000n],
  ["s", 1_000_000_000n],
  ["m", 60_000_000_000n],
  ["h", 3_600_000_000_000n],
  ["d", 86_400_000_000_000n],
]);

/** Parses a number of seconds, or a duration such as "1h30m", to milliseconds with a possible fraction. */
export function parseDurationMs(text: string): number | undefined {
  if (/^-?[0-9]{1,15}$/.test(text)) return Number(text) * 1000;
  const nanoseconds = parseNanoseconds(text);
  return nanoseconds === undefined ? undefined : Number(nanoseconds) / 1_000_000;
}

/** Parses a duration with units. Returns undefined for any other text. */
export function parseNanoseconds(text: string): bigint | undefined {
  const sign = text.startsWith("-") ? -1n : 1n;
  let rest = /^[+-]/.test(text) ? text.slice(1) : text;
  if (rest === "" || rest.length > 64) return undefined;
  let nanoseconds = 0n;
  while (rest !== "") {
    const part = /^([0-9]*)(?:\.([0-9]*))?([a-zµμ]+)/.exec(rest);
    const [all = "", whole = "", fraction = "", name = ""] = part ?? [];
    const unit = UNIT_NANOSECONDS.get(name);
    if (unit === undefined || whole + fraction === "") return undefined;
    nanoseconds += BigInt(whole) * unit + (BigInt(fraction) * unit) / 10n ** BigInt(fraction.length);
    rest = rest.slice(all.length);
  }
  return sign * nanoseconds;
}
