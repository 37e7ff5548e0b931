import { type Profiler, Session } from "node:inspector/promises";

/** Runs `run` and returns the name of the function that took the most time. */
export async function slowestFunction(run: () => Promise<unknown>): Promise<string> {
	const session = new Session();
	session.connect();
	await session.post("Profiler.enable");
	await session.post("Profiler.start");
	await run();
	const { profile } = await session.post("Profiler.stop");
	session.disconnect();
	const hits = new Map<string, number>();
	for (const { callFrame, hitCount = 0 } of profile.nodes) {
		const name = nameOf(callFrame);
		hits.set(name, (hits.get(name) ?? 0) + hitCount);
	}
	return [...hits].toSorted(([, a], [, b]) => b - a)[0]?.[0] ?? "unknown";
}

function nameOf({ functionName, lineNumber }: Profiler.ProfileNode["callFrame"]): string {
	return functionName || `line ${lineNumber + 1}`;
}
