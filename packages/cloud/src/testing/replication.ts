/** The delay with which a cloud shows its new objects, counted in requests so that no test waits for a time. */
export class Replication {
  /** The number of requests that do not see a new object. */
  lag = 0;
  #pending: { left: number; readonly show: () => void }[] = [];

  later(show: () => void): void {
    if (this.lag === 0) show();
    else this.#pending.push({ left: this.lag, show });
  }

  /** Call it before each request. With `Infinity`, all objects appear. */
  advance(requests: number = 1): void {
    for (const each of this.#pending) each.left -= requests;
    const due = this.#pending.filter(({ left }) => left < 0);
    this.#pending = this.#pending.filter(({ left }) => left >= 0);
    for (const { show } of due) show();
  }
}
