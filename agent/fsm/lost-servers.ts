import type { StateStore } from "../state/index.ts";

/**
 * Revokes the cluster membership and the tokens of all servers whose node IDs are not in `remaining`, after an operator
 * has declared them lost. Otherwise, if the lost servers restarted, they could elect a leader among themselves, which
 * would overwrite what the remaining servers have written since.
 */
export function removeLostServers(store: StateStore, index: number, remaining: readonly string[]): void {
	const admissions = store.enrollment.admissions();
	// If no ID matches, the list probably contains a typo. Do nothing, because this server would otherwise remove itself
	// too.
	if (!admissions.some(({ nodeId }) => remaining.includes(nodeId))) return;

	for (const admission of admissions) {
		const { kind, nodeId, accessorIds, isRemoved } = admission;
		if (kind !== "server" || isRemoved || remaining.includes(nodeId)) continue;
		store.enrollmentChange(index, { kind: "update", admission: { ...admission, isRemoved: true } });
		store.aclChange(
			index,
			accessorIds.map((accessorId) => ({ kind: "token-delete", accessorId })),
		);
	}
}
