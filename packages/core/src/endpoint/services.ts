/** The services of a core, which the pipeline and the server's own endpoints share. `Core` creates them. */

import type { AuditTable } from "../audit/audit-table.ts";
import type { LoadedSnapshots } from "../backup/loaded-snapshots.ts";
import type { Schedules } from "../backup/schedules.ts";
import type { Budgets } from "../budgets/budgets.ts";
import type { Source } from "../expiring/entry.ts";
import type { ChangeFeed } from "../feed/change-feed.ts";
import type { Idempotency } from "../idempotency/idempotency.ts";
import type { Bounds } from "../identity/bounds.ts";
import type { Identities } from "../identity/identities.ts";
import type { JobRows } from "../jobs/job-rows.ts";
import type { Leases } from "../lease/leases.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { KeyKeeper } from "../namespaces/key-keeper.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceRekeys } from "../namespaces/namespace-rekeys.ts";
import type { NamespaceSeals } from "../namespaces/namespace-seals.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { TrashedNamespaces } from "../namespaces/trashed-namespaces.ts";
import type { VolatileSecrets } from "../namespaces/volatile-secrets.ts";
import type { PasswordPolicyStore } from "../policies/password-policy-store.ts";
import type { PolicyStore } from "../policies/policy-store.ts";
import type { LeaseQuotas } from "../quotas/lease-quotas.ts";
import type { QuotaStore } from "../quotas/quota-store.ts";
import type { RateLimiter } from "../quotas/rate-limiter.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { ShareStore } from "../shares/share-store.ts";
import type { StandingService } from "../standing/standing-service.ts";
import type { OpenStreams } from "../streams/open-streams.ts";
import type { Tickets } from "../streams/tickets.ts";
import type { TokenRoles } from "../token/token-role.ts";
import type { TokenServices } from "../token/token-services.ts";
import type { TrashStore } from "../trash/trash-store.ts";
import type { TrashedPlaces } from "../trash/trashed-places.ts";
import type { ResponseWrapper } from "../wrapping/response-wrapper.ts";
import type { CoreDependencies } from "./dependencies.ts";
import type { Gatekeeper } from "./gatekeeper.ts";

export interface CoreServices {
  readonly dependencies: CoreDependencies;
  readonly budgets: Budgets;
  readonly namespaces: NamespaceStore;
  readonly trashedNamespaces: TrashedNamespaces;
  readonly namespaceKeys: NamespaceKeys;
  readonly namespaceSeals: NamespaceSeals;
  readonly namespaceRekeys: NamespaceRekeys;
  readonly volatileSecrets: VolatileSecrets;
  readonly keyKeeper: KeyKeeper;
  readonly mounts: Mounts;
  readonly identities: Identities;
  readonly quotas: QuotaStore;
  readonly leaseQuotas: LeaseQuotas;
  readonly limiter: RateLimiter;
  readonly tokens: TokenServices;
  readonly roles: TokenRoles;
  readonly policies: PolicyStore;
  readonly shares: ShareStore;
  readonly passwordPolicies: PasswordPolicyStore;
  readonly leases: Leases;
  readonly jobs: JobRows;
  readonly trash: TrashStore;
  readonly trashedPlaces: TrashedPlaces;
  readonly bounds: Bounds;
  readonly standing: StandingService;
  readonly wrapper: ResponseWrapper;
  readonly gatekeeper: Gatekeeper<CoreServices>;
  readonly idempotency: Idempotency;
  readonly auditTable: AuditTable;
  readonly schedules: Schedules;
  readonly loadedSnapshots: LoadedSnapshots;
  readonly feed: ChangeFeed;
  readonly streams: OpenStreams;
  readonly tickets: Tickets;
  /** The sources of `sys/expiring`. */
  readonly expiring: readonly Source[];
  /** Serves a request that an endpoint makes on behalf of its client, from `innerRequest`. */
  readonly handle: (request: CoreRequest) => Promise<CoreResult>;
}
