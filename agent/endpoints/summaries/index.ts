import { createDigests } from "./digests.ts";
import { summarizeNode } from "./node-summary.ts";
import { summarizeService } from "./service-summary.ts";

export type { ServiceDigest } from "./service-summary.ts";

/** Cached summaries of the catalog's services and nodes, for status pages. */
export const serviceDigests = createDigests(summarizeService);
export const nodeDigests = createDigests(summarizeNode);
