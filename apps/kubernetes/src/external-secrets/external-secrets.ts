/** The reconciler of ExternalSecrets and their stores: connects the informers to the queues for one term. */
import { parseHttpUrl } from "@strongroom/network/http";
import { sleep } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { Informer } from "../cluster/informer.ts";
import { type KubeObject, keyOf } from "../cluster/objects.ts";
import type { Reconciler, Term } from "../cluster/reconciler.ts";
import { Catalog } from "./catalog.ts";
import { Connections } from "./connections.ts";
import { syncMetrics } from "./external-secrets-metrics.ts";
import type { SyncOptions } from "./options.ts";
import { SavedState } from "./saved-state.ts";
import { type StoreCas, storeCasOf } from "./store-cas.ts";
import { StoreStatus } from "./store-status.ts";
import { Sync, versionOf } from "./sync.ts";

interface Servers {
  readonly origins: readonly string[];
  readonly storeCas: StoreCas;
}

const CHORES_MS = 1000;

/** Throws `SetupError` for invalid options. */
export function externalSecrets(options: SyncOptions): Reconciler {
  const origins = options.allowedAddresses.map((address) => {
    const url = parseHttpUrl(address);
    if (url === undefined) throw new SetupError(`the allowed address "${address}" is not an http or https URL`);
    return url.origin;
  });
  const storeCas = storeCasOf(options.storeCas ?? []);
  return (term) => reconcile(term, options, { origins, storeCas });
}

async function reconcile(term: Term, options: SyncOptions, { origins, storeCas }: Servers): Promise<void> {
  const { name, controllerClass, overlapMs } = options;
  const { signal, timers } = term;
  const metrics = syncMetrics(term.metrics);
  const state = new SavedState(term, name);
  const catalog = new Catalog(term, controllerClass, options);
  const revisit = (source: KubeObject): void => {
    stores.add(source);
    sync.addDependents(source);
  };
  const connections = new Connections(
    {
      term,
      state,
      metrics,
      overlapMs,
      storeCas,
      onLogin: ({ object }) => stores.add(object),
      onFault: ({ object }) => revisit(object),
    },
    origins,
  );
  const stores: StoreStatus = new StoreStatus({ term, catalog, connections });
  const sync: Sync = new Sync({ term, state, metrics, catalog, connections, controllerClass });
  // No decision is made on half of the cluster's objects.
  await Promise.all([state.start(), catalog.start(signal), sync.informer.start(signal)]);
  if (signal.aborted) return;

  onEdit(sync.informer, (object) => sync.queue.add(keyOf(object.metadata)));
  for (const object of sync.informer.values()) sync.queue.add(keyOf(object.metadata));
  if (catalog.namespaces !== undefined) onEdit(catalog.namespaces, (namespace) => sync.addDependents(namespace));
  for (const informer of catalog.informers.values()) {
    for (const source of informer.values()) stores.add(source);
    onEdit(informer, revisit);
  }
  stores.queue.start();
  sync.queue.start();

  while (!signal.aborted) {
    // An object that waits in a queue has not named its logins yet.
    if (sync.queue.hasRunAll && stores.queue.hasRunAll) {
      connections.maintain(new Set([...sync.connections, ...stores.connections]));
    }
    await sleep(timers, CHORES_MS, signal);
  }
  await Promise.all([sync.queue.close(), stores.queue.close()]);
  await connections.close();
  metrics.ready.set(0);
  metrics.failing.set(0);
}

/** Calls `listener` for every change of an object but those of its status. */
function onEdit<Item extends KubeObject>(informer: Informer<Item>, listener: (object: Item) => void): void {
  const editOf = (object: Item | undefined): string | undefined =>
    object && `${object.metadata.uid} ${object.metadata.deletionTimestamp} ${versionOf(object)}`;
  informer.onChange((_key, current, previous) => {
    const object = current ?? previous;
    if (object !== undefined && editOf(current) !== editOf(previous)) listener(object);
  });
}
