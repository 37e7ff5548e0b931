import { createDigests } from "./digests.ts";
import { digestOfNode } from "./node-summary.ts";
import { digestOfService } from "./service-summary.ts";

export type { ServiceDigest } from "./service-summary.ts";

export const serviceDigests = createDigests(digestOfService);
export const nodeDigests = createDigests(digestOfNode);
