import { nodeDisk } from "../../lib/node/index.ts";
import { createCheckSchedule, probes, probesWithAgentTls } from "../checks/index.ts";
import {
	type CheckRunner,
	createDiskStore,
	createLocalAgent,
	memoryStore,
	type ReportCheck,
	type RunningLocalAgent,
	readAhead,
} from "../local/index.ts";
import { waitForAclIndex } from "./acl-settings.ts";
import type { AgentContext } from "./agent-context.ts";
import { startCheckHandover, withInheritedStatuses } from "./check-handover.ts";
import { waitAtMost } from "./closers.ts";
import { consulRecords } from "./consul-records.ts";
import { applyDefinitions } from "./definitions.ts";
import { consulService, nodeIdentity, serfHealth } from "./node-entry.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/** Limits how long startup waits for the node's first registration. */
const firstSyncMsMax = 5_000;

/**
 * Reads the stored registrations. The Docker images identify their own registrator in `DISCO_CONTAINER_OWNER`, because
 * version 0.3.0 of it did not mark containers.
 */
export async function readRegistrations(context: AgentContext) {
	const { config, logger } = context;
	const baseStore =
		config.dev || config.dataDir === ""
			? memoryStore
			: createDiskStore(nodeDisk, config.dataDir, logger.named("agent.local"), consulRecords);
	const { store, isConfirmed } = await withInheritedStatuses(context, baseStore);

	const rule = {
		trustsContainers: config.compat || isConfirmed,
		containerOwner: process.env["DISCO_CONTAINER_OWNER"] || undefined,
	};
	return { ...rule, ...(await readAhead(store, rule)) };
}

/**
 * Opens this agent's registrations with their checks, both those on disk and those in the configuration. On a single
 * server, it also waits until this node is in the catalog.
 */
export async function openLocalAgent(
	context: AgentContext,
	{ endpoints, server, members }: OwnDatacenter,
	stored: Awaited<ReturnType<typeof readRegistrations>>,
): Promise<RunningLocalAgent> {
	const { config, active, nodeId, clock, random, logger, opened } = context;

	// With ACLs, the agent might not have a token that can write the `consul` service and its check. The leader, which
	// needs no token, writes them instead.
	const registersItself = server !== undefined && server.engine.leadership === undefined && !config.acl.enabled;
	const local = await createLocalAgent({
		identity: nodeIdentity(config, nodeId),
		own: registersItself ? { service: consulService(config), checks: [serfHealth] } : undefined,
		...stored,
		endpoints,
		openRunner: (report) => openChecks(context, report),
		clock,
		random,
		logger: logger.named("agent.local"),
		members,
		scriptChecks: config.scriptChecks.api,
		tokens: context.tokens,
		outputWaitMs: config.checkUpdateIntervalMs,
		outputSizeBytesMax: config.checkOutputSizeBytesMax,
		discardOutput: config.discardCheckOutput,
		deregisterAfterMsMin: config.deregisterAfterMsMin,
	});

	opened.push(() => local.close());
	opened.push(startCheckHandover(context, local));

	await applyDefinitions(local, active.current().definitions);
	active.onReload(
		({ definitions }) =>
			() =>
				applyDefinitions(local, definitions, { dropApi: config.compat && config.dev }),
	);

	if (server?.cluster.standsAlone() === true) {
		await waitAtMost(server.cluster.settled(), firstSyncMsMax);
		// Other datacenters copy their tokens from the primary datacenter, which this server joins only after startup.
		const createsTokens = config.acl.enabled && config.primaryDatacenter === config.datacenter;
		if (createsTokens) await waitAtMost(waitForAclIndex(server.engine.store, 1), firstSyncMsMax);
		await waitAtMost(local.compare(), firstSyncMsMax);
	}

	return local;
}

function openChecks({ config, active, clock, random, logger, opened }: AgentContext, report: ReportCheck): CheckRunner {
	const checks = createCheckSchedule({
		clock,
		random,
		probes: config.agentTlsForChecks ? probesWithAgentTls(() => active.current().httpTls.files) : probes,
		report,
		eagerStart: !config.compat,
		logger: logger.named("agent.checks"),
	});

	opened.push(() => checks.close());
	return checks;
}
