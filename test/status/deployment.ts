import { listReadings, recentCounts } from "../../deploy/plan/readings.ts";
import { type Baseline, usualTraffic } from "../../deploy/steps/baseline.ts";
import { RouteTraffic } from "../../deploy/steps/route-traffic.ts";
import type { RecordedSite } from "./outcomes.ts";

const monitorMs = 10_000;
const startSeconds = 4;

/**
 * Replaces the instances of a site, and judges their requests as `disco deploy` does. It sends no probe. Returns the
 * reason for a rollback, if any.
 */
export async function deploy(site: RecordedSite, onSwitch: () => void): Promise<string | undefined> {
	const startMs = site.clock.monotonicMs();
	const failure = await replaceAndWatch(site, onSwitch);
	site.deployment = { failure, durationMs: site.clock.monotonicMs() - startMs };
	return failure;
}

async function replaceAndWatch(site: RecordedSite, onSwitch: () => void): Promise<string | undefined> {
	const now = () => site.clock.monotonicMs();
	const view = () => {
		const report = { Balancers: [{ Node: "m1", Routes: [site.readTraffic()] }], Silent: [] };
		return { isComplete: true, report, readings: listReadings(report) } as const;
	};

	const { report, readings } = view();
	const usual = usualTraffic(recentCounts(report, "shop.test"), readings);
	const baseline = { routes: new Map([["shop.test", { usual }]]), report, readAtMs: now() } as unknown as Baseline;
	await site.run(startSeconds);

	site.replaceInstances();
	const startMs = now();
	const traffic = new RouteTraffic(
		baseline,
		{ services: [], isJudged: () => true, isNew: () => true },
		view(),
		startMs,
	);
	onSwitch();

	while (now() - startMs < monitorMs || traffic.isUndecided(monitorMs, now())) {
		await site.run(0.25);
		const failure = traffic.update(view(), now());
		if (failure !== undefined) return failure;
	}
	return traffic.conclude();
}
