/**
 * A baseline names accepted findings by their places. It holds nothing that is derived from a value, so that it can be
 * committed. In a git checkout it also names the commit, from which a later scan reads the accepted values: those then
 * stay accepted when their lines move, and another value in the same place is reported.
 */

import { orUndefined } from "@strongroom/runtime";
import { LeakScanError } from "../errors.ts";
import type { Finding } from "../finding.ts";
import { Repository } from "../sources/git.ts";
import type { Scan } from "../sources/scan.ts";
import { valuesIn } from "../sources/staged.ts";

interface Entry {
  readonly rule: string;
  readonly file: string;
  readonly line: number;
  /** The commit of a finding in the history. */
  readonly commit?: string | undefined;
  /** A commit in which the file has the accepted value on this line. */
  readonly as_in?: string | undefined;
  /** The path, key and version of a stored secret. */
  readonly secret?: string | undefined;
}

export interface Baseline {
  readonly version: 1;
  readonly findings: readonly Entry[];
}

/** Returns the baseline that accepts all findings of a scan. */
export async function baselineOf(scan: Scan): Promise<Baseline> {
  const heads = new Map<string | undefined, string | undefined>();
  for (const checkout of new Set(scan.findings.flatMap((finding) => finding.checkout ?? []))) {
    heads.set(checkout, await new Repository(checkout).head());
  }
  const committed = new Committed(scan);
  const findings: Entry[] = [];
  for (const finding of scan.findings) {
    const head = heads.get(finding.checkout);
    const there = head === undefined ? undefined : await committed.findings(finding, head);
    const isCommitted = there?.some(({ line, valueId }) => line === finding.line && valueId === finding.valueId);
    findings.push({ ...entryOf(finding), as_in: isCommitted ? head : undefined });
  }
  return { version: 1, findings };
}

/** Throws `LeakScanError`. */
export function parseBaseline(text: string): Baseline {
  // The parser's message quotes the file, which may be another one than intended.
  const parsed = orUndefined((): unknown => JSON.parse(text));
  const { version, findings } = (parsed ?? {}) as Readonly<Record<string, unknown>>;
  if (version === 1 && Array.isArray(findings) && findings.every(isEntry)) return { version, findings };
  throw new LeakScanError("it is not a baseline of version 1");
}

/** Returns the findings that the baseline does not accept. */
export async function withoutKnown(scan: Scan, baseline: Baseline): Promise<readonly Finding[]> {
  const byFile = Map.groupBy(baseline.findings, ({ rule, file, commit }) => JSON.stringify([rule, file, commit]));
  const committed = new Committed(scan);
  const used = new Set<Entry>();
  const isAccepted = async (finding: Finding): Promise<boolean> => {
    const { rule, file, line, commit, secret } = entryOf(finding);
    for (const entry of byFile.get(JSON.stringify([rule, file, commit])) ?? []) {
      if (entry.secret !== secret) continue;
      const there = entry.as_in === undefined ? undefined : await committed.findings(finding, entry.as_in);
      if (there?.some((each) => each.line === entry.line && each.valueId === finding.valueId)) return true;
      if (there !== undefined || entry.line !== line || used.has(entry)) continue;
      used.add(entry);
      return true;
    }
    return false;
  };
  const left: Finding[] = [];
  for (const finding of scan.findings) if (!(await isAccepted(finding))) left.push(finding);
  return left;
}

/** The findings of files as commits have them. */
class Committed {
  readonly #scan: Scan;
  readonly #known = new Map<string, readonly Finding[] | undefined>();

  constructor(scan: Scan) {
    this.#scan = scan;
  }

  /** Undefined outside of a checkout, and if that lacks the commit or the file. */
  async findings({ checkout, portable }: Finding, commit: string): Promise<readonly Finding[] | undefined> {
    if (checkout === undefined || portable.includes("\n")) return undefined;
    const object = `${commit}:${portable}`;
    const key = `${checkout}\0${object}`;
    if (!this.#known.has(key)) {
      const [found] = await valuesIn(this.#scan, new Repository(checkout), portable, [object]).catch(() => []);
      this.#known.set(key, found);
    }
    return this.#known.get(key);
  }
}

function entryOf({ rule, portable, line, commit, secret }: Finding): Entry {
  return { rule, file: portable, line, commit, secret: secret && `${secret.path}#${secret.key}@${secret.version}` };
}

function isEntry(entry: unknown): entry is Entry {
  const { rule, file, line, as_in: commit = "0" } = (entry ?? {}) as Readonly<Record<string, unknown>>;
  const isCommit = typeof commit === "string" && /^[\da-f]+$/.test(commit);
  return typeof rule === "string" && typeof file === "string" && typeof line === "number" && isCommit;
}
