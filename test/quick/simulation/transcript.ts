/** The events of a run, line by line, to explain its outcome. */

export class Transcript {
  readonly lines: string[] = [];
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  note(line: string): void {
    this.lines.push(`${this.#now().toFixed(2).padStart(10)}  ${line}`);
  }
}
