/** The audit streams of the cluster's members. `apps/server` provides them. */
import type { SearchPage, SearchQuery, TailedMember } from "@strongroom/audit";

interface AuditMember extends TailedMember {
  /** Resolves with a gap, and without requests, if the member does not answer. */
  search(query: SearchQuery): Promise<SearchPage>;
}

/** Lists all members, this node included. */
export type AuditMembers = () => Promise<readonly AuditMember[]>;
