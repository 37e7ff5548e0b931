/**
 * The stages in which an open cluster becomes secure (docs/operate/secure-a-cluster.md). Each one includes those before
 * it.
 */
export const clusterStages = ["offered", "joined", "used", "required", "counted", "enforced"] as const;

export type ClusterStage = (typeof clusterStages)[number];

/** Returns whether a cluster in `stage` has reached or passed the stage `part`. */
export function includesStage(stage: ClusterStage, part: ClusterStage): boolean {
	return clusterStages.indexOf(stage) >= clusterStages.indexOf(part);
}
