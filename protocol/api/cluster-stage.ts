/**
 * The stages through which an open cluster becomes secure (docs/reference/security.md). Each one includes those
 * before it.
 *
 * - `offered`: the CA, keys and tokens exist, but nothing is required.
 * - `joined`: agents understand TLS and encrypted gossip.
 * - `used`: agents encrypt everything that they send.
 * - `required`: agents reject anything that is not encrypted.
 * - `counted`: access control counts the requests that it would deny, but denies only those about access control.
 * - `enforced`: access control denies by default.
 */
export const clusterStages = ["offered", "joined", "used", "required", "counted", "enforced"] as const;

export type ClusterStage = (typeof clusterStages)[number];

/** Returns whether a cluster in `stage` has reached or passed the stage `minimum`. */
export function includesStage(stage: ClusterStage, minimum: ClusterStage): boolean {
	return clusterStages.indexOf(stage) >= clusterStages.indexOf(minimum);
}
