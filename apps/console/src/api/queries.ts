/** Hooks that read from the API and change it. Results are cached in memory only, and only while a page shows them. */
import {
  keepPreviousData,
  QueryClient,
  type UseMutationOptions,
  type UseMutationResult,
  type UseQueryResult,
  useMutation,
  useQuery,
} from "@tanstack/react-query";
import { useCallback, useRef } from "react";
import { useNamespace } from "./location.ts";
import { OutdatedError } from "./outdated.ts";
import { type Call, type Envelope, hasStatus, orMissing, read, request } from "./request.ts";
import { withdrawUndo } from "./undo.ts";

export const queries: QueryClient = new QueryClient({
  defaultOptions: {
    queries: {
      // Each read is audited and may issue a credential, so none is repeated unasked.
      retry: false,
      refetchOnWindowFocus: false,
      gcTime: 0,
      staleTime: Infinity,
      networkMode: "always",
      // Sharing copies each changed object. That turns an exact number into an object, and drops a key `__proto__`.
      structuralSharing: false,
    },
    mutations: { gcTime: 0, networkMode: "always" },
  },
});

export interface LoadOptions {
  readonly enabled?: boolean;
  /** Repeats the read while the tab is visible. */
  readonly everyMs?: number;
  /** Keeps the result of the last key until that of a new key arrives. Meanwhile `isPlaceholderData` is true. */
  readonly keepsLast?: boolean;
}

/** Runs `load` when `key` or the namespace changes, and after each successful action. */
export function useLoad<T>(
  key: readonly unknown[],
  load: (signal: AbortSignal) => Promise<T>,
  { enabled = true, everyMs, keepsLast = false }: LoadOptions = {},
): UseQueryResult<T> {
  const queryKey = [...key, useNamespace()];
  return useQuery({
    queryKey,
    queryFn: ({ signal }) => load(signal),
    enabled,
    refetchInterval: everyMs ?? false,
    ...(keepsLast && { placeholderData: keepPreviousData }),
  });
}

/** Reads the `data` of a path. */
export function useRead<T>(path: string, options: LoadOptions & Partial<Call> = {}): UseQueryResult<T> {
  return useLoad(["read", path, options.query], (signal) => read<T>(path, { ...options, signal }), options);
}

export interface Listing<Info> {
  readonly keys: readonly string[];
  readonly key_info?: Readonly<Record<string, Info>>;
  /** The number of all matches of a search. */
  readonly total?: number;
}

/** Lists a path. An empty folder has no keys. */
export async function listingOf<Info = unknown>(path: string, options: Partial<Call>): Promise<Listing<Info>> {
  const response = await orMissing(request<Envelope<Listing<Info>>>({ operation: "list", path, ...options }));
  return { keys: [], ...response?.data };
}

export function useList<Info = unknown>(
  path: string,
  options: LoadOptions & { readonly operation?: "list" | "scan" } = {},
): UseQueryResult<Listing<Info>> {
  const { operation = "list" } = options;
  return useLoad([operation, path], (signal) => listingOf<Info>(path, { operation, signal }), options);
}

type OnceOptions<Input, Output> = Omit<UseMutationOptions<Output, Error, Input>, "mutationFn"> & {
  readonly mutationFn: (input: Input) => Promise<Output>;
};

/** The node may have made a change although its request has ended with one of these. */
const UNANSWERED = [0, 502, 503, 504];

/** Runs what the user asks for. `mutate` does nothing while a call runs, also before the page shows that. */
export function useOnce<Input = void, Output = unknown>(
  options: OnceOptions<Input, Output>,
): UseMutationResult<Output, Error, Input> {
  const attempts = useRef({ isRunning: false, wasUnanswered: false }).current;
  const mutationFn = async (input: Input): Promise<Output> => {
    const { wasUnanswered } = attempts;
    attempts.wasUnanswered = false;
    try {
      return await options.mutationFn(input);
    } catch (error) {
      if (error instanceof OutdatedError) throw wasUnanswered ? error.afterLostAnswer() : error;
      attempts.wasUnanswered = wasUnanswered || hasStatus(error, ...UNANSWERED);
      throw error;
    } finally {
      attempts.isRunning = false;
    }
  };
  const mutation = useMutation({ ...options, mutationFn });
  const { mutate: start } = mutation;
  const mutate = useCallback<typeof start>(
    (...given) => {
      if (attempts.isRunning) return;
      attempts.isRunning = true;
      start(...given);
    },
    [attempts, start],
  );
  return { ...mutation, mutate };
}

/** Runs a change once, and reads the page's data again when it has succeeded. Any but an undo ends the offer of one. */
export function useAction<Input = void, Output = unknown>(
  run: (input: Input) => Promise<Output>,
  then?: (output: Output, input: Input) => void,
  { isUndo = false }: { readonly isUndo?: boolean } = {},
): UseMutationResult<Output, Error, Input> {
  return useOnce({
    mutationFn: run,
    onMutate: () => isUndo || withdrawUndo(),
    onSuccess: (output, input) => {
      then?.(output, input);
      // An invalidation joins a first read that is still running, and may have begun before the change.
      for (const { queryKey, state, promise } of queries.getQueryCache().findAll({ fetchStatus: "fetching" })) {
        if (state.data === undefined)
          promise?.then(
            () => queries.invalidateQueries({ queryKey, exact: true }),
            () => {},
          );
      }
      void queries.invalidateQueries();
    },
  });
}
