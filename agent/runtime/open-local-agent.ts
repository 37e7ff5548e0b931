import { uptime } from "node:os";
import type { Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { nodeMaintenanceId } from "../../protocol/api/index.ts";
import { readEdgeStart } from "../../protocol/edge-start.ts";
import { compatProbes, createCheckSchedule, probes, probesWithAgentTls } from "../checks/index.ts";
import { consulService, nodeIdentity, serfHealth } from "../gossip/pool/index.ts";
import {
	type CheckRunner,
	createDiskStore,
	createLocalAgent,
	memoryStore,
	preloadRegistrations,
	type ReportCheck,
	type RunningLocalAgent,
} from "../local/index.ts";
import { waitForAclIndex } from "./acl-settings.ts";
import type { AgentContext } from "./agent-context.ts";
import { type HandoverDependencies, noHandover, readHandover, startCheckHandover } from "./check-handover.ts";
import { waitAtMost } from "./closers.ts";
import { consulRecords } from "./consul-records.ts";
import { applyDefinitions } from "./definitions.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/** Limits how long startup waits for the node's first registration. */
const firstSyncMsMax = 5_000;
/** Gives the leader time to finish its own writes. If a sync fails even then, the periodic one follows. */
const earlySyncMs = 2_000;

/**
 * Reads the stored registrations, and decides which restored container services can be trusted without confirmation.
 * The Docker images name their built-in registrator in `DISCO_CONTAINER_OWNER`, so that its services are recognized as
 * containers even if version 0.3.0, which did not mark them, registered them.
 */
export async function readRegistrations(context: AgentContext) {
	const { config, logger } = context;
	const store =
		config.dev || config.dataDir === ""
			? memoryStore
			: createDiskStore(nodeDisk, config.dataDir, logger.named("agent.local"), consulRecords);

	const handover = handoverDependencies(context);
	const { previousRun, isConfirmed } = handover === undefined ? noHandover : await readHandover(handover);

	const containerRule = {
		trustsContainers: config.compat || isConfirmed,
		containerOwner: process.env["DISCO_CONTAINER_OWNER"] || undefined,
	};
	return { ...containerRule, previousRun, ...(await preloadRegistrations(store, containerRule)) };
}

/** Returns undefined if this agent passes no check statuses on to the next one. */
function handoverDependencies({ config, clock, logger }: AgentContext): HandoverDependencies | undefined {
	const edgeStart = readEdgeStart(process.env);
	// Consul forgets the statuses. The handover between two disco-edge containers needs them even with `-compat`.
	const forgetsStatuses = config.compat && edgeStart === undefined;
	if (config.dev || config.dataDir === "" || forgetsStatuses) return undefined;

	return { dataDir: config.dataDir, disk: nodeDisk, clock, logger, uptimeMs: () => uptime() * 1_000, edgeStart };
}

/**
 * Starts the local agent, which manages the services and checks that are registered at this agent, both those on disk
 * and those in the configuration. On a single server, it also waits until this node is in the catalog.
 */
export async function openLocalAgent(
	context: AgentContext,
	{ endpoints, server, members, announceMaintenance }: OwnDatacenter,
	stored: Awaited<ReturnType<typeof readRegistrations>>,
): Promise<RunningLocalAgent> {
	const { config, active, nodeId, clock, random, logger, opened } = context;

	// A server without Raft registers its own `consul` service and check, unless ACLs are enabled: the agent might then
	// not have a token that can write them. In all other cases the leader, which needs no token, writes them.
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

	await applyDefinitions(local, active.current().definitions);
	const handover = handoverDependencies(context);
	if (handover !== undefined) opened.push(startCheckHandover(handover, local));

	active.onReload(
		({ definitions }) =>
			() =>
				applyDefinitions(local, definitions, { dropApi: config.compat && config.dev }),
	);

	let earlySync: Timer | undefined;
	opened.push(() => earlySync?.cancel());
	const compareSoon = () => {
		earlySync?.cancel();
		earlySync = clock.after(earlySyncMs, () => {
			local.compare().catch((error: unknown) => logger.debug(`cannot sync yet: ${errorMessage(error)}`));
		});
	};
	const followMaintenance = () => {
		const isOn = local.checks().has(nodeMaintenanceId);
		// The leader may still have acted on the previous tag.
		if (announceMaintenance(isOn) && !isOn) compareSoon();
	};

	if (!config.compat) {
		// A restore loses the registrations that were written while it ran.
		server?.engine.store.observe({ onRestored: compareSoon });
		followMaintenance();
		opened.push(local.onChange(followMaintenance));
	}

	// A single server becomes the leader immediately, so it can sync with the catalog before startup ends.
	if (server?.cluster.standsAlone() === true) {
		await waitAtMost(server.cluster.settled(), firstSyncMsMax);
		// Wait for the initial tokens only in the primary datacenter. A secondary copies them from the primary, which this
		// server joins only after startup.
		const createsTokens = config.acl.enabled && config.primaryDatacenter === config.datacenter;
		if (createsTokens) await waitAtMost(waitForAclIndex(server.engine.store, 1), firstSyncMsMax);
		await waitAtMost(local.compare(), firstSyncMsMax);
	}

	return local;
}

function openChecks({ config, active, clock, random, logger, opened }: AgentContext, report: ReportCheck): CheckRunner {
	const plainProbes = config.compat ? compatProbes : probes;
	const getTls = () => active.current().httpTls.files;

	const checks = createCheckSchedule({
		clock,
		random,
		probes: config.agentTlsForChecks ? probesWithAgentTls(getTls, config.compat) : plainProbes,
		report,
		eagerStart: !config.compat,
		logger: logger.named("agent.checks"),
	});

	opened.push(() => checks.close());
	return checks;
}
