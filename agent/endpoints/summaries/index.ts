import { createDigests } from "./digests.ts";
import { summarizeNode } from "./node-summary.ts";
import { summarizeService } from "./service-summary.ts";

export type { ServiceDigest } from "./service-summary.ts";

export const serviceDigests = createDigests(summarizeService);
export const nodeDigests = createDigests(summarizeNode);
