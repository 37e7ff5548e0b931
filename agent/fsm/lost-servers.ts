import type { StateStore } from "../state/index.ts";

/**
 * Removes the agents of all servers that are not in `remaining`, after an operator has declared them lost. If they started again, they could
 * elect a leader among themselves, and that one would replace what the remaining servers have written since.
 */
export function removeLostServers(store: StateStore, index: number, remaining: readonly string[]): void {
	const admissions = store.enrollment.admissions();
	// The list may have a typing error. This server must not remove itself then.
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
