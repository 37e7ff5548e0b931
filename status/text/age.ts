/** Formats a duration in a single unit, rounded down, such as `12 min`. Returns a dash for NaN. */
export function formatAge(ms: number): string {
	if (Number.isNaN(ms)) return "-";
	const minutes = Math.floor(ms / 60_000);
	if (minutes < 1) return `${Math.max(0, Math.floor(ms / 1_000))} s`;
	if (minutes < 120) return `${minutes} min`;
	return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / (24 * 60))} days`;
}
