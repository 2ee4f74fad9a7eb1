/**
 * Decides whether a history is linearizable: the search of Wing and Gong over a list of calls and returns, with Lowe's
 * memoisation (no set of linearised operations is examined twice in one state). It tries the first call that the model
 * accepts, removes it from the list, and backtracks at the return of an operation that was not removed. The problem is
 * NP-complete, so the search has a budget. What it cannot decide is "unknown", which callers count as a failure.
 */
import type { Model, Operation, Verdict } from "./history.ts";

export interface CheckResult<Input, Output> {
  readonly verdict: Verdict;
  /** The number of calls that were tried. */
  readonly steps: number;
  /** For an illegal history: the most operations that fit an order, and the ones that do not. */
  readonly fitted: readonly Operation<Input, Output>[];
  readonly stuck: readonly Operation<Input, Output>[];
}

const DEFAULT_STEPS_MAX = 5_000_000;

/** A call or a return, in a doubly linked list: removed nodes can be put back in place. */
interface Node {
  /** Index of the operation. */
  readonly id: number;
  readonly isCall: boolean;
  /** The return of a call, if it had one. */
  end: Node | undefined;
  previous: Node | undefined;
  next: Node | undefined;
}

export function checkHistory<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  options: { readonly stepsMax?: number } = {},
): CheckResult<Input, Output> {
  const stepsMax = options.stepsMax ?? DEFAULT_STEPS_MAX;
  const head = listOf(operations);
  const memo = new Memo(operations.length);
  const taken: { readonly call: Node; readonly before: State }[] = [];
  let best: readonly number[] = [];
  let state = model.initial;
  // Operations with an unknown outcome need no place in the order.
  let owed = operations.filter(({ output }) => output !== undefined).length;
  let steps = 0;
  let entry = head.next;
  while (owed > 0) {
    if (entry === undefined) throw new Error("a history ends with the return of what it owes");
    const { input, output } = operations[entry.id] as Operation<Input, Output>;
    if (entry.isCall) {
      if (++steps > stepsMax) return { verdict: "unknown", steps, fitted: [], stuck: [] };
      const after = model.step(state, input, output);
      // An unknown outcome without an effect can be ignored.
      const useful = after !== undefined && (output !== undefined || model.keyOf(after) !== model.keyOf(state));
      if (useful && memo.take(entry.id, model.keyOf(after))) {
        taken.push({ call: entry, before: state });
        state = after;
        if (output !== undefined) owed--;
        lift(entry);
        entry = head.next;
      } else entry = entry.next;
      continue;
    }
    if (taken.length > best.length) best = taken.map(({ call }) => call.id);
    const last = taken.pop();
    if (last === undefined) return { verdict: "illegal", steps, ...explain(operations, best) };
    const { call, before } = last;
    memo.putBack(call.id);
    state = before;
    if (call.end !== undefined) owed++;
    unlift(call);
    // A read that fits can come first in any order that fits, so no other call needs a try in its place.
    entry = model.isRead?.((operations[call.id] as Operation<Input, Output>).input) === true ? call.end : call.next;
  }
  return { verdict: "linearizable", steps, fitted: [], stuck: [] };
}

/** Calls and returns by time. At equal times calls come first, so that touching operations count as concurrent. */
function listOf(operations: readonly Operation<unknown, unknown>[]): Node {
  const events: { readonly at: number; readonly node: Node }[] = [];
  for (const [id, { callAt, returnAt, output }] of operations.entries()) {
    if (!(callAt <= returnAt)) throw new Error(`operation ${id} returns before it is called`);
    const call: Node = { id, isCall: true, end: undefined, previous: undefined, next: undefined };
    events.push({ at: callAt, node: call });
    if (output === undefined) continue;
    call.end = { id, isCall: false, end: undefined, previous: undefined, next: undefined };
    events.push({ at: returnAt, node: call.end });
  }
  events.sort((a, b) => a.at - b.at || Number(b.node.isCall) - Number(a.node.isCall) || a.node.id - b.node.id);
  const head: Node = { id: -1, isCall: true, end: undefined, previous: undefined, next: undefined };
  let last = head;
  for (const { node } of events) {
    node.previous = last;
    last.next = node;
    last = node;
  }
  return head;
}

function lift(call: Node): void {
  unlink(call);
  if (call.end !== undefined) unlink(call.end);
}

/** In the reverse order of `lift`, each node finds its neighbours unchanged. */
function unlift(call: Node): void {
  if (call.end !== undefined) relink(call.end);
  relink(call);
}

function unlink(node: Node): void {
  if (node.previous !== undefined) node.previous.next = node.next;
  if (node.next !== undefined) node.next.previous = node.previous;
}

function relink(node: Node): void {
  if (node.previous !== undefined) node.previous.next = node;
  if (node.next !== undefined) node.next.previous = node;
}

/** The examined sets of removed operations, each with a state. Exact, so hash collisions have no effect. */
class Memo {
  readonly #words: Uint32Array;
  readonly #weights: Uint32Array;
  readonly #seen = new Map<string, Uint32Array[]>();
  #hash = 0;

  constructor(size: number) {
    this.#words = new Uint32Array(Math.ceil(size / 32));
    this.#weights = new Uint32Array(size);
    // Any fixed mixing function works (xorshift32).
    let x = 0x9e3779b9;
    for (let i = 0; i < size; i++) {
      x ^= x << 13;
      x ^= x >>> 17;
      x ^= x << 5;
      this.#weights[i] = x;
    }
  }

  /** Adds `id` to the set, unless that set was seen in this state. */
  take(id: number, stateKey: string): boolean {
    this.#flip(id);
    const key = `${this.#hash} ${stateKey}`;
    const known = this.#seen.get(key);
    if (known?.some((words) => words.every((word, i) => word === this.#words[i])) === true) {
      this.#flip(id);
      return false;
    }
    const copy = this.#words.slice();
    if (known === undefined) this.#seen.set(key, [copy]);
    else known.push(copy);
    return true;
  }

  putBack(id: number): void {
    this.#flip(id);
  }

  #flip(id: number): void {
    const word = id >>> 5;
    this.#words[word] = ((this.#words[word] as number) ^ (1 << (id & 31))) >>> 0;
    this.#hash = (this.#hash ^ (this.#weights[id] as number)) >>> 0;
  }
}

/** The longest order found, and the remaining operations that began before all of them had ended. */
function explain<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  order: readonly number[],
): { readonly fitted: readonly Operation<Input, Output>[]; readonly stuck: readonly Operation<Input, Output>[] } {
  const fitted = new Set(order);
  const rest = operations.filter((_, id) => !fitted.has(id));
  const firstReturn = Math.min(...rest.map(({ returnAt }) => returnAt));
  return {
    fitted: order.map((id) => operations[id] as Operation<Input, Output>),
    stuck: rest.filter(({ callAt }) => callAt <= firstReturn),
  };
}
