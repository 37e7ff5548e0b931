/** Formats a duration in the largest unit that fits into it at least twice, such as "90 minutes" or "3 hours". */
export function describeDuration(ms: number): string {
	const units = [
		[86_400_000, "days"],
		[3_600_000, "hours"],
		[60_000, "minutes"],
	] as const;

	const [size, unit] = units.find(([unitMs]) => ms >= 2 * unitMs) ?? [1_000, "seconds"];
	return `${Math.round(ms / size)} ${unit}`;
}
