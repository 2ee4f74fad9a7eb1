/** The key of a rule's list filter. It has a file of its own, because `list-filter.ts` does not load in a browser. */
export const LIST_FILTER_KEY = "list_scan_response_keys_filter_path";
