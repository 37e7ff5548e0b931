import { setMaxListeners } from "node:events";
import { type Activity, type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { externalNode } from "../../protocol/routes/keys.ts";
import { type ProbePlan, tcpCheck } from "../checks/index.ts";
import type { Endpoints, ReadOptions, ServiceContent } from "../endpoints/index.ts";
import { serfHealth } from "../gossip/pool/index.ts";

const intervalMs = 5_000;
const concurrentProbesMax = 64;
const writeOptions = { datacenter: "", token: "" };
const readOptions: ReadOptions = { ...writeOptions, consistency: "stale", minIndex: 0, maxWaitMs: 0 };

const tcpProbeDefaults: ProbePlan = {
	content: { checkId: "", status: "" },
	kind: "tcp",
	intervalMs,
	timeoutMs: 3_000,
	ttlMs: 0,
	definition: {},
	successBeforePassing: 0,
	failuresBeforeWarning: 0,
	failuresBeforeCritical: 0,
	outputSizeBytesMax: 0,
};

interface Dependencies {
	/** Returns this server's endpoints, which do not check tokens. */
	readonly endpoints: () => Endpoints;
	readonly isLeader: () => boolean;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Runs TCP health checks for the services that were added with `disco routes add`, which have no agent of their own.
 * Only the current leader runs them, so that the checks do not depend on any one machine. Returns a function that stops
 * them.
 */
export function checkExternalServices({ endpoints, isLeader, clock, activity, logger }: Dependencies): () => void {
	const controller = new AbortController();
	const { signal } = controller;
	setMaxListeners(2 * concurrentProbesMax, signal);

	async function checkPeriodically(): Promise<void> {
		await pause(intervalMs, clock, signal);

		while (!signal.aborted) {
			let hasWork = true;
			try {
				hasWork = isLeader() && (await checkAll(endpoints(), signal));
			} catch (error) {
				if (!signal.aborted) logger.warn("failed to check the hosts outside Docker", { error: errorMessage(error) });
			}
			await activity.waitForTick(intervalMs, signal, { hasWork });
		}
	}

	void checkPeriodically();

	return () => controller.abort();
}

/**
 * Probes every service on the external node, and writes the statuses that have changed to the catalog. Returns whether
 * there is such a service.
 */
async function checkAll({ catalog, health }: Endpoints, signal: AbortSignal): Promise<boolean> {
	const { value: found } = await catalog.node(externalNode, readOptions);
	if (found === undefined) return false;

	const { node, id, address, datacenter, taggedAddresses, meta } = found.node;
	const nodeFields = { node, id, address, datacenter, taggedAddresses, meta, skipNodeUpdate: true };
	const knownStatuses = new Map(
		(await health.node(externalNode, readOptions)).value.map(({ checkId, status }) => [checkId, status]),
	);

	const check = async (service: ServiceContent) => {
		const checkId = `service:${service.id}`;
		const probe = () => tcpCheck({ ...tcpProbeDefaults, target: hostPort(service.address, service.port) }, signal);

		let outcome = await probe();
		// Probe again before failing, because one lost connection must not take a site down.
		if (outcome.status !== "passing" && knownStatuses.get(checkId) === "passing") outcome = await probe();
		if (outcome.status === knownStatuses.get(checkId) || signal.aborted) return;

		const checkFields = { checkId, name: "Accepts connections", serviceId: service.id, serviceName: service.service };
		await catalog.register(
			{ ...nodeFields, checks: [{ ...serfHealth, ...checkFields, type: "tcp", ...outcome }] },
			writeOptions,
		);
	};

	// Skip services without a port, such as imported routes that only redirect or reject requests. The workers share one
	// iterator, so each service is probed once.
	const queue = [...found.services.values()].filter(({ port }) => port > 0).values();
	const worker = async () => {
		for (const service of queue) await check(service);
	};
	await Promise.all(Array.from({ length: concurrentProbesMax }, worker));
	return found.services.length > 0;
}
