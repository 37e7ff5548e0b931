/**
 * Exports the routing rules and the stored route records for the `disco` commands. disco-template loads main.ts and
 * command.ts instead.
 */

export { isLocalName } from "./certificates/local-names.ts";
export { formatUtcTime } from "./certificates/pair.ts";
export { renewHost } from "./certificates/renewal-requests.ts";
export { type Rotation, rotateRouteKeys } from "./certificates/rotation.ts";
export { storeImport } from "./certificates/store-import.ts";
export { readTraefikStore } from "./certificates/traefik-store.ts";
export { parseUsers } from "./options/auth-users.ts";
export { findOption, parseOptions } from "./options/parse.ts";
export { defaultSet, formatOptionSet, optionSetLines, parseSet, readAssignments } from "./options/sets.ts";
export { lookupPath, matchRoute } from "./routes/match.ts";
export { placeName } from "./routes/ownership.ts";
export { primaryName, toPrimary } from "./routes/primary.ts";
export { afterRemoval, withStandbys } from "./routes/succession.ts";
export { routeMapKey as routeKey } from "./routes/table.ts";
export { ownerKey, readOwners } from "./sources/owner-records.ts";
export { Prober } from "./traffic/probes/prober.ts";
export type { ProbeRequest } from "./traffic/probes/request.ts";
export { sendProbe } from "./traffic/probes/send.ts";
