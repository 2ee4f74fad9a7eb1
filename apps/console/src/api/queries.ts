/** Hooks that read from the API and change it. Results are cached in memory only, and only while a page shows them. */
import { QueryClient, type UseMutationResult, type UseQueryResult, useMutation, useQuery } from "@tanstack/react-query";
import { useNamespace } from "./location.ts";
import { type Call, type Envelope, orMissing, read, request, write } from "./request.ts";

export const queries: QueryClient = new QueryClient({
  defaultOptions: {
    // Each read is audited and may issue a credential, so none is repeated unasked.
    queries: { retry: false, refetchOnWindowFocus: false, gcTime: 0, staleTime: Infinity, networkMode: "always" },
    mutations: { gcTime: 0, networkMode: "always" },
  },
});

export interface LoadOptions {
  readonly enabled?: boolean;
  /** Repeats the read while the tab is visible. */
  readonly everyMs?: number;
}

/** Runs `load` when `key` or the namespace changes, and after each successful action. */
export function useLoad<T>(
  key: readonly unknown[],
  load: (signal: AbortSignal) => Promise<T>,
  { enabled = true, everyMs }: LoadOptions = {},
): UseQueryResult<T> {
  const queryKey = [...key, useNamespace()];
  return useQuery({ queryKey, queryFn: ({ signal }) => load(signal), enabled, refetchInterval: everyMs ?? false });
}

/** Reads the `data` of a path. */
export function useRead<T>(path: string, options: LoadOptions & Partial<Call> = {}): UseQueryResult<T> {
  return useLoad(["read", path, options.query], (signal) => read<T>(path, { ...options, signal }), options);
}

export interface Listing<Info> {
  readonly keys: readonly string[];
  readonly key_info?: Readonly<Record<string, Info>>;
}

/** Lists a path. An empty folder has no keys. */
export function useList<Info = unknown>(
  path: string,
  options: LoadOptions & { readonly operation?: "list" | "scan" } = {},
): UseQueryResult<Listing<Info>> {
  const { operation = "list" } = options;
  const load = async (signal: AbortSignal): Promise<Listing<Info>> =>
    (await orMissing(request<Envelope<Listing<Info>>>({ operation, path, signal })))?.data ?? { keys: [] };
  return useLoad([operation, path], load, options);
}

/** Runs a change, and reads the page's data again when it has succeeded. */
export function useAction<Input = void, Output = unknown>(
  run: (input: Input) => Promise<Output>,
  then?: (output: Output, input: Input) => void,
): UseMutationResult<Output, Error, Input> {
  return useMutation({
    mutationFn: run,
    onSuccess: (output, input) => {
      then?.(output, input);
      void queries.invalidateQueries();
    },
  });
}

/** Tells whether the token has any of the capabilities on one of the paths given to `useMay`. */
export type May = ((path: string, ...capabilities: readonly string[]) => boolean) & { readonly isKnown: boolean };

/** While the answer is pending nothing is allowed. A token that may not ask is offered everything, and the node decides. */
export function useMay(paths: readonly string[]): May {
  const { data, isError } = useLoad(["capabilities", paths], (signal) =>
    write<Record<string, readonly string[]>>("sys/capabilities-self", { paths }, { signal }),
  );
  const may = (path: string, ...wanted: readonly string[]): boolean =>
    data === undefined ? isError : (data[path]?.some((each) => each === "root" || wanted.includes(each)) ?? true);
  return Object.assign(may, { isKnown: data !== undefined || isError });
}
