/**
 * A recovery with `peers.json` raises the term to the next multiple of this number, which elections never reach. The
 * term thus tells the servers that have continued from those that were given up, and their later entries never have the
 * same term. Older versions store and pass on the term like any other.
 */
const termsPerRecovery = 1_000_000_000;

/** Returns the number of recoveries that have preceded a term. */
export function countRecoveries(term: number): number {
	return Math.floor(term / termsPerRecovery);
}

/** Returns the term with which a server continues after a recovery. */
export function termAfterRecovery(term: number): number {
	return (countRecoveries(term) + 1) * termsPerRecovery;
}
