/** Returns a duration in the largest unit that fits. */
export function duration(ms: number): string {
	const [size, unit] = (
		[
			[86_400_000, "days"],
			[3_600_000, "hours"],
			[60_000, "minutes"],
		] as const
	).find(([each]) => ms >= 2 * each) ?? [1_000, "seconds"];
	return `${Math.round(ms / size)} ${unit}`;
}
