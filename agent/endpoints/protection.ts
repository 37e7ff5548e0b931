import { isMaintenanceCheck } from "../../lib/api/maintenance.ts";
import { inSlices } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import { unconfirmedPrefix } from "../../lib/catalog/container-instances.ts";
import type { Clock } from "../../lib/env/index.ts";
import { type CheckRecord, foldCase, type InstanceRecord, type StateStore } from "../state/index.ts";

/** Instances that fail within this time count as one event. Checks often have an interval of 10 to 30 s. */
const windowMs = 60_000;
/** Services with fewer healthy instances are never protected, because one or two failures are normal. */
const instancesMin = 3;
/** Number of instances to examine in one slice, which takes a few milliseconds. */
const instancesPerSlice = 2_048;
/** The prefix added to the output of checks that are shown as passing. */
const outputPrefix = "shown as passing by protect, because most instances failed within a minute: ";

type Instances = readonly InstanceRecord[];

/** A service whose last healthy instances are being kept in responses. */
export interface ProtectedService {
	readonly service: string;
	readonly instances: number;
}

export interface ProtectionOptions {
	readonly store: Pick<StateStore, "serviceInstances" | "services" | "lastChangedMs" | "onServiceChange" | "observe">;
	readonly clock: Clock;
	/** Protection starts when the healthy fraction of a service's instances falls below this; 0 turns protection off. */
	readonly share: () => number;
	/** Called when protection begins, and with 0 instances when it ends. */
	readonly onChange: (change: ProtectedService) => void;
}

export interface Protection {
	/** Returns a service's instances as responses should show them. The same input yields the same result. */
	shown(name: string, instances: Instances): Instances;
	/**
	 * Returns false if `shown` would change nothing. Otherwise, `shown` must receive the lists in the order in which they
	 * changed.
	 */
	isOn(): boolean;
	services(): readonly ProtectedService[];
	close(): void;
}

/** Protects nothing. */
export const noProtection: Protection = {
	shown: (_, instances) => instances,
	isOn: () => false,
	services: () => [],
	close: () => {},
};

interface TrackedService {
	/** The value of `share` at the last evaluation. */
	healthyShareMin: number;
	/** The instances at the last evaluation, and its result. */
	input: Instances;
	output: Instances;
	/** The instances that were healthy when they were last seen. */
	healthy: ReadonlySet<string>;
	/** When each lost instance stopped being healthy. */
	readonly lostMs: Map<string, number>;
	isProtected: boolean;
}

/**
 * Keeps a service's last healthy instances in responses if most of them turn unhealthy within a minute, because the
 * checks or the network are then more likely to be broken than the instances. Protection ends when enough instances
 * have recovered or been deregistered. Each server decides on its own, from the changes that it has seen since it
 * started.
 */
export function createProtection({ store, clock, share, onChange }: ProtectionOptions): Protection {
	const tracked = new Map<string, TrackedService>();
	const changed = new Set<string>();
	const isOn = () => share() !== 0 || tracked.size > 0;

	function evaluate(name: string, instances: Instances): Instances {
		const healthyShareMin = share();
		const previous = tracked.get(name);
		if (previous?.input === instances && previous.healthyShareMin === healthyShareMin) return previous.output;
		if (instances.length === 0 || healthyShareMin === 0) {
			if (previous?.isProtected === true) onChange({ service: name, instances: 0 });
			tracked.delete(name);
			return instances;
		}

		const nowMs = clock.monotonicMs();
		const healthy = new Set<string>();
		const present = new Set<string>();
		for (const instance of instances) {
			// An unconfirmed address may lead to another container, so it is never shown as passing.
			if (instance.checks.some(({ checkId }) => isMaintenanceCheck(checkId) || checkId.startsWith(unconfirmedPrefix)))
				continue;
			present.add(instanceKey(instance));
			if (instance.checks.every(({ status }) => status !== "critical")) healthy.add(instanceKey(instance));
		}

		// Count only recent changes as losses. A server that has just started applies old changes in quick succession, and
		// failures that were hours apart are not a mass failure.
		const lostMs = previous?.lostMs ?? new Map<string, number>();
		const changedMs = store.lastChangedMs("service", name) ?? clock.nowMs();
		if (clock.nowMs() - changedMs <= windowMs)
			for (const key of previous?.healthy ?? []) if (!healthy.has(key)) lostMs.set(key, nowMs);

		const wasProtected = previous?.isProtected ?? false;
		for (const [key, atMs] of lostMs) {
			const hasExpired = !wasProtected && nowMs - atMs > windowMs;
			if (!present.has(key) || healthy.has(key) || hasExpired) lostMs.delete(key);
		}

		const count = healthy.size + lostMs.size;
		const isProtected = lostMs.size > 0 && count >= instancesMin && healthy.size < healthyShareMin * count;
		const output = isProtected
			? Object.freeze(instances.map((each) => (lostMs.has(instanceKey(each)) ? asPassing(each) : each)))
			: instances;

		tracked.set(name, { healthyShareMin, input: instances, output, healthy, lostMs, isProtected });
		if (isProtected !== wasProtected) onChange({ service: name, instances: isProtected ? lostMs.size : 0 });
		return output;
	}

	function evaluateSlice(): void {
		let left = instancesPerSlice;
		for (const name of changed) {
			changed.delete(name);
			const { value: instances } = withoutPause(store.serviceInstances(name));
			evaluate(name, instances);
			left -= instances.length + 1;
			if (left <= 0) break;
		}

		if (changed.size > 0) clock.after(0, evaluateSlice);
	}

	// Every change must be evaluated, even while no client is reading, so that the time of each failure is known.
	function scheduleEvaluation(name: string): void {
		if (!isOn()) return;
		if (changed.size === 0) clock.after(0, evaluateSlice);
		changed.add(name);
	}

	/** Schedules every service for evaluation, to learn which instances are healthy before any of them fails. */
	async function scheduleAll(): Promise<void> {
		for (const name of tracked.keys()) scheduleEvaluation(name);
		if (share() === 0) return;
		const { value: services } = await inSlices(store.services(), clock);
		for (const [name] of services) scheduleEvaluation(foldCase(name));
	}

	store.onServiceChange(scheduleEvaluation);
	store.observe({ restored: () => void scheduleAll() });
	void scheduleAll();

	return {
		shown: (name, instances) => (isOn() ? evaluate(foldCase(name), instances) : instances),
		isOn,
		services: () =>
			[...tracked].flatMap(([service, { isProtected, lostMs }]) =>
				isProtected ? [{ service, instances: lostMs.size }] : [],
			),
		close: () => store.onServiceChange(undefined),
	};
}

/** Returns whether any of the instances is shown as passing only because of `protect`. */
export function hasProtectedInstances(instances: Instances): boolean {
	// On frozen arrays, indexed loops are several times faster than `some`.
	for (let at = 0; at < instances.length; at++) {
		const { checks } = instances[at] as InstanceRecord;
		for (let each = 0; each < checks.length; each++)
			if (checks[each]?.output.startsWith(outputPrefix) === true) return true;
	}
	return false;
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
