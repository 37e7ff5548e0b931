import { inSlices } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import { isMaintenanceCheck } from "../../protocol/api/maintenance.ts";
import { unconfirmedPrefix } from "../../protocol/catalog/container-instances.ts";
import { type CheckRecord, foldCase, type InstanceRecord, type StateStore } from "../state/index.ts";

/**
 * Instances that fail within this time count as one mass failure. It spans several check intervals, which are often 10
 * to 30 s.
 */
const windowMs = 60_000;
/**
 * A service is protected only if it had at least this many healthy instances, because it is normal for one or two to
 * fail.
 */
const instancesMin = 3;
/** Number of instances to evaluate before yielding to the event loop. That many take a few milliseconds. */
const instancesPerSlice = 2_048;
/** The prefix added to the output of checks that are shown as passing. */
const outputPrefix = "shown as passing by protect, because most instances failed within a minute: ";

type Instances = readonly InstanceRecord[];

/** A service whose recently failed instances are being shown as passing in responses. */
export interface ProtectedService {
	readonly service: string;
	/** Number of failed instances that are shown as passing. */
	readonly instances: number;
}

export interface ProtectionOptions {
	readonly store: Pick<StateStore, "serviceInstances" | "services" | "lastChangedMs" | "onServiceChange" | "observe">;
	readonly clock: Clock;
	/** Protection starts when the healthy fraction of a service's instances falls below this; 0 turns protection off. */
	readonly threshold: () => number;
	/** Called when protection begins, and with 0 instances when it ends. */
	readonly onChange: (change: ProtectedService) => void;
}

export interface Protection {
	/**
	 * Returns a service's instances as responses should show them. Repeated calls with the same array return the same
	 * result.
	 */
	apply(name: string, instances: Instances): Instances;
	/**
	 * Returns false if `apply` would change nothing. While it returns true, callers must pass a service's instance lists
	 * to `apply` in chronological order, because each list is compared with the previous one.
	 */
	isOn(): boolean;
	services(): readonly ProtectedService[];
	close(): void;
}

/** Protects nothing. */
export const noProtection: Protection = {
	apply: (_, instances) => instances,
	isOn: () => false,
	services: () => [],
	close: () => {},
};

interface TrackedService {
	/** The value of `threshold` at the last evaluation. */
	healthyShareMin: number;
	/** The instances at the last evaluation, and its result. */
	input: Instances;
	output: Instances;
	/** The keys of the instances that were healthy at the last evaluation. */
	healthy: ReadonlySet<string>;
	/** The lost instances, which were healthy and have recently failed. Maps each one's key to when it failed. */
	readonly lostAtMs: Map<string, number>;
	isProtected: boolean;
}

/**
 * Keeps a service's last healthy instances in responses if most of them turn unhealthy within a minute, because the
 * checks or the network are then more likely to be broken than the instances. Protection ends when enough instances
 * have recovered or been deregistered. Each server decides on its own, from the changes that it has seen since it
 * started.
 */
export function createProtection({ store, clock, threshold, onChange }: ProtectionOptions): Protection {
	const tracked = new Map<string, TrackedService>();
	const pendingServices = new Set<string>();
	const isOn = () => threshold() !== 0 || tracked.size > 0;

	/**
	 * Compares a service's instances with those of its last evaluation, and returns them as responses should show them.
	 */
	function evaluate(name: string, instances: Instances): Instances {
		const healthyShareMin = threshold();
		const previous = tracked.get(name);
		if (previous?.input === instances && previous.healthyShareMin === healthyShareMin) return previous.output;

		if (instances.length === 0 || healthyShareMin === 0) {
			if (previous?.isProtected === true) onChange({ service: name, instances: 0 });
			tracked.delete(name);
			return instances;
		}

		const nowMs = clock.monotonicMs();
		const { eligible, healthy } = classifyInstances(instances);

		// Count an instance as lost only if the service changed recently. A server that has just started applies old
		// changes in quick succession, so failures that were hours apart would otherwise look like a mass failure.
		const lostAtMs = previous?.lostAtMs ?? new Map<string, number>();
		const changedMs = store.lastChangedMs("service", name) ?? clock.nowMs();
		if (clock.nowMs() - changedMs <= windowMs)
			for (const key of previous?.healthy ?? []) if (!healthy.has(key)) lostAtMs.set(key, nowMs);

		// Forget lost instances that are gone or have recovered. Losses also expire, but not while the service is
		// protected.
		const wasProtected = previous?.isProtected ?? false;
		for (const [key, atMs] of lostAtMs) {
			const hasExpired = !wasProtected && nowMs - atMs > windowMs;
			if (!eligible.has(key) || healthy.has(key) || hasExpired) lostAtMs.delete(key);
		}

		const recentlyHealthyCount = healthy.size + lostAtMs.size;
		const isBelowThreshold = healthy.size < healthyShareMin * recentlyHealthyCount;
		const isProtected = lostAtMs.size > 0 && recentlyHealthyCount >= instancesMin && isBelowThreshold;
		const output = isProtected ? withLostAsPassing(instances, lostAtMs) : instances;

		tracked.set(name, { healthyShareMin, input: instances, output, healthy, lostAtMs, isProtected });
		if (isProtected !== wasProtected) onChange({ service: name, instances: isProtected ? lostAtMs.size : 0 });
		return output;
	}

	/** Evaluates some of the changed services, and schedules another call for the rest. */
	function evaluateSlice(): void {
		let remainingBudget = instancesPerSlice;
		for (const name of pendingServices) {
			pendingServices.delete(name);
			const { value: instances } = withoutPause(store.serviceInstances(name));
			evaluate(name, instances);
			remainingBudget -= instances.length + 1;
			if (remainingBudget <= 0) break;
		}

		if (pendingServices.size > 0) clock.after(0, evaluateSlice);
	}

	// Every change must be evaluated, even while no client is reading, so that the time of each failure is known.
	function scheduleEvaluation(name: string): void {
		if (!isOn()) return;
		if (pendingServices.size === 0) clock.after(0, evaluateSlice);
		pendingServices.add(name);
	}

	/** Schedules every service for evaluation, to learn which instances are healthy before any of them fails. */
	async function scheduleAll(): Promise<void> {
		for (const name of tracked.keys()) scheduleEvaluation(name);
		if (threshold() === 0) return;
		const { value: services } = await inSlices(store.services(), clock);
		for (const [name] of services) scheduleEvaluation(foldCase(name));
	}

	store.onServiceChange(scheduleEvaluation);
	store.observe({ onRestored: () => void scheduleAll() });
	void scheduleAll();

	return {
		apply: (name, instances) => (isOn() ? evaluate(foldCase(name), instances) : instances),
		isOn,
		services: () =>
			[...tracked].flatMap(([service, { isProtected, lostAtMs }]) =>
				isProtected ? [{ service, instances: lostAtMs.size }] : [],
			),
		close: () => store.onServiceChange(undefined),
	};
}

/** Returns whether any of the instances is shown as passing only because of the `protect` setting. */
export function hasProtectedInstances(instances: Instances): boolean {
	// On frozen arrays, indexed loops are several times faster than `some`.
	for (let at = 0; at < instances.length; at++) {
		const { checks } = instances[at] as InstanceRecord;
		for (let checkIndex = 0; checkIndex < checks.length; checkIndex++)
			if (checks[checkIndex]?.output.startsWith(outputPrefix) === true) return true;
	}
	return false;
}

/** Returns the keys of the instances that protection may apply to (`eligible`), and of the healthy ones among them. */
function classifyInstances(instances: Instances): {
	readonly eligible: ReadonlySet<string>;
	readonly healthy: ReadonlySet<string>;
} {
	const healthy = new Set<string>();
	const eligible = new Set<string>();

	for (const instance of instances) {
		// Instances in maintenance are never shown as passing. Neither are unconfirmed ones, whose container has not been
		// registered again yet, because their address may now belong to another container.
		const isExcluded = instance.checks.some(
			({ checkId }) => isMaintenanceCheck(checkId) || checkId.startsWith(unconfirmedPrefix),
		);
		if (isExcluded) continue;

		eligible.add(instanceKey(instance));
		if (instance.checks.every(({ status }) => status !== "critical")) healthy.add(instanceKey(instance));
	}

	return { eligible, healthy };
}

function withLostAsPassing(instances: Instances, lostAtMs: ReadonlyMap<string, number>): Instances {
	return Object.freeze(
		instances.map((instance) => (lostAtMs.has(instanceKey(instance)) ? asPassing(instance) : instance)),
	);
}

function instanceKey({ node, service }: InstanceRecord): string {
	return `${node.node}\n${service.id}`;
}

function asPassing(instance: InstanceRecord): InstanceRecord {
	const checks = instance.checks.map(
		(check): CheckRecord =>
			check.status === "critical"
				? Object.freeze({ ...check, status: "passing" as const, output: `${outputPrefix}${check.output}` })
				: check,
	);
	return Object.freeze({ ...instance, checks: Object.freeze(checks) });
}
