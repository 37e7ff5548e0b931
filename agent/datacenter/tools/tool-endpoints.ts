import { inSlices } from "../../../lib/async/in-slices.ts";
import { withoutPause } from "../../../lib/async/steps.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { isLoopbackIp } from "../../../lib/net/loopback.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { Consumer, Tool, ToolChange, Trace, Use } from "../../../protocol/api/index.ts";
import type { ReadOptions, Result, Server, ToolEndpoints } from "../../endpoints/index.ts";
import {
	type ChangeRecord,
	foldCase,
	type InstanceRecord,
	type NodeRecord,
	type StateStore,
} from "../../state/index.ts";
import type { CommitTimes } from "./commit-times.ts";
import {
	completeTool,
	decodeReport,
	encodeRenewal,
	estimateClockOffset,
	type ReceivedReport,
	type SeenClient,
	shiftChanges,
	type ToolReport,
} from "./report.ts";
import { RequestRelay } from "./request-relay.ts";
import { toUnknownTool } from "./silent-tools.ts";
import { buildTrace, type ReportedChange } from "./traces.ts";

/** A report is valid for this long. Agents resend it every 30 s. */
const reportTtlMs = 90_000;
/** The maximum total size of all reports, in characters. */
const reportsSizeMax = 64 * 1024 * 1024;
/** The maximum number of entries in a response. */
const consumersMax = 1_000;
/** A clock difference up to this size is ignored in reports from this server's own agent. */
const localClockToleranceMs = 5_000;

interface StoredReport {
	readonly report: ToolReport;
	/** The length that counts towards `reportsSizeMax`, including the parts that were kept from an earlier report. */
	readonly size: number;
	/** The length of the last report that included clients. */
	readonly fullSize: number;
	/** How long after `atMs` the report's tools remain listed. */
	readonly toolsValidMs: number;
	/** The report's `SentMs`, by which an update refers to it. */
	readonly sentMs: number | undefined;
	/** The short message that the agent sends in place of this report if nothing has changed. */
	readonly renewal: string;
	/** The difference between this server's clock and the agent's. */
	readonly clockOffsetMs: number;
	/** Whether the catalog had the agent as a member when the report was received or last renewed. */
	readonly wasMember: boolean;
	/** The monotonic time at which the report was received or last renewed. */
	readonly atMs: number;
}

interface ToolDependencies {
	readonly clock: Clock;
	readonly commits: CommitTimes;
	readonly datacenter: string;
	/** Returns the name of this server's node. */
	readonly localNode: () => string;
}

/**
 * Collects the agents' reports about the programs that use them, keeps them in memory on the leader, and serves queries
 * about them. These programs are clients that watch or look up services and keys, and disco's own tools, such as the
 * registrator and the balancer.
 */
export function toolEndpoints(server: Server, deps: ToolDependencies): ToolEndpoints {
	const { clock, commits, datacenter, localNode } = deps;
	const reports = new Map<string, StoredReport>();
	const relay = new RequestRelay(clock);

	// Returns the state of a node's agent according to gossip, or undefined if the catalog does not have that.
	function agentStatus(node: string) {
		return server.store.nodeChecks(node).value.find(({ checkId }) => checkId === "serfHealth")?.status;
	}

	// Deletes expired reports and returns the others. The tools with files outlast the report of an agent that is lost.
	function currentReports(): readonly ToolReport[] {
		const nowMs = clock.monotonicMs();
		return [...reports].flatMap(([node, { report, atMs, toolsValidMs, wasMember }]) => {
			const status = report.Tools.some(writesFiles) ? agentStatus(node) : "passing";
			const isExpired = nowMs - atMs > reportTtlMs;
			if (isExpired && status !== "critical") {
				reports.delete(node);
				return [];
			}

			const Clients = isExpired ? [] : report.Clients;
			const valid = nowMs - atMs > toolsValidMs ? [] : report.Tools;
			const hasLeft = wasMember && status === undefined;
			if (status !== "critical" && !hasLeft) return { Node: node, Clients, Tools: valid };

			const summary = `its agent on ${node} is lost, so it is unknown whether its files are current; start that agent again`;
			const unknown = hasLeft ? [] : report.Tools.filter(writesFiles).map((tool) => toUnknownTool(tool, summary));
			return { Node: node, Clients, Tools: [...valid.filter((tool) => !writesFiles(tool)), ...unknown] };
		});
	}

	function balancerNodes(): readonly string[] {
		return currentReports().flatMap(({ Node, Tools }) =>
			Tools.some(({ Routes }) => Routes !== undefined) ? Node : [],
		);
	}

	// Fails if storing this report in place of the node's previous one would exceed `reportsSizeMax`.
	function requireCapacity(node: string, reportSize: number): void {
		// Called only to delete the expired reports, so that they do not count.
		currentReports();
		let size = reportSize;
		for (const [other, reported] of reports) if (other !== node) size += reported.size;
		if (size > reportsSizeMax) {
			throw new DiscoError(
				"CONSUMERS_TOO_MANY",
				"the leader cannot store any more reports about agents' clients; see docs/reference/limits.md",
			);
		}
	}

	async function respond<Value>(options: ReadOptions, read: () => Value | Promise<Value>): Promise<Result<Value>> {
		await server.admit(options);
		return { value: await read(), index: 1, knownLeader: true, lastContactMs: 0 };
	}

	return {
		async report(node, encoded, options) {
			await server.admit(options);
			const existing = reports.get(node);
			const wasMember = agentStatus(node) !== undefined;
			if (existing?.renewal === encoded) {
				reports.set(node, { ...existing, wasMember, atMs: clock.monotonicMs() });
				return true;
			}

			requireCapacity(node, encoded.length);
			const report = await inSlices(decodeReport(encoded), nodeClock);

			const previous = reports.get(node);
			// A report without `Clients` updates only the tools. The previous clients are kept, so their size still counts.
			const retainedSize = report.Clients === undefined ? (previous?.fullSize ?? 0) : 0;
			const differenceMs = estimateClockOffset(previous?.clockOffsetMs, report.SentMs, clock.nowMs());
			// This server's own agent uses the same clock, so a small difference is only transit time and is ignored. A large
			// one is real: it arises when this server corrects its time because most servers disagree with the machine's
			// clock.
			const clockOffsetMs = node === localNode() && Math.abs(differenceMs) <= localClockToleranceMs ? 0 : differenceMs;

			const completed = completeTools(report, previous, clockOffsetMs);
			if (completed === undefined) return false;

			// Check again, because other reports may have been stored during decoding.
			const size = encoded.length + completed.keptSize;
			requireCapacity(node, size);

			reports.set(node, {
				report: {
					Clients: report.Clients ?? previous?.report.Clients ?? [],
					Tools: completed.tools,
					Node: node,
				},
				size: retainedSize + size,
				fullSize: report.Clients === undefined ? retainedSize : encoded.length,
				toolsValidMs: report.ToolsValidMs ?? reportTtlMs,
				sentMs: report.SentMs,
				renewal: encodeRenewal(report.SentMs),
				clockOffsetMs,
				wasMember,
				atMs: clock.monotonicMs(),
			});
			return true;
		},
		consumers: (subject, options) => respond(options, () => findConsumers(subject, currentReports(), server.store)),
		list: (options) => respond(options, () => currentReports().flatMap(listTools).sort(compareTools)),
		requests: (question, options) => respond(options, () => relay.read(question, balancerNodes())),
		traffic: (question, options) => respond(options, () => relay.traffic(question, balancerNodes())),
		balancerTurn: (node, turn, options) => respond(options, () => relay.turn(node, turn, options)),
		traces: ({ service, sinceMs, untilMs = Number.POSITIVE_INFINITY, limit }, options) =>
			respond(options, () => {
				const question = {
					kinds: ["service", "check"],
					limit,
					...(service === undefined ? {} : { service }),
					...(sinceMs === undefined ? {} : { sinceMs }),
				};

				// The timeline applies the limit after this filter, so changes that fail it do not count.
				// A first result that fails leaves the status as it was, so no tool reacts to it.
				const isRelevant = ({ serviceName = "", timeMs, before, after, starting }: ChangeRecord) =>
					serviceName !== "" && timeMs < untilMs && !(starting !== undefined && before === after);
				const { changes } = server.store.timeline(question, undefined, isRelevant).value;

				const reported = groupByService(currentReports().flatMap(listChanges));
				const leader = localNode();
				return changes.map((change): Trace => {
					const serviceChanges = reported.get(foldCase(change.serviceName ?? "")) ?? [];
					return buildTrace(change, serviceChanges, { commits, leader, datacenter });
				});
			}),
	};
}

/**
 * Returns the tools of a report, with times by this server's clock, and with the parts that an update keeps from the
 * previous report. Returns undefined if this server does not have those parts.
 */
function completeTools(report: ReceivedReport, previous: StoredReport | undefined, clockOffsetMs: number) {
	const isUpdate = report.Updates !== undefined;
	if (isUpdate && report.Updates !== previous?.sentMs) return undefined;
	const previousTools = isUpdate ? (previous?.report.Tools ?? []) : [];

	const tools: Tool[] = [];
	let keptSize = 0;
	for (const [position, { Kept: kept, ...sent }] of report.Tools.entries()) {
		const tool = sent.Changes === undefined ? sent : { ...sent, Changes: shiftChanges(sent.Changes, clockOffsetMs) };
		const base = previousTools[position];
		const completed = kept === undefined ? { tool, keptSize: 0 } : base && completeTool(base, tool, kept);
		if (completed === undefined) return undefined;

		tools.push(completed.tool);
		keptSize += completed.keptSize;
	}

	return { tools, keptSize };
}

/** A balancer does not count, because the status follows its routes instead. */
function writesFiles({ Files, Routes }: Tool): boolean {
	return Files.length > 0 && Routes === undefined;
}

function listTools({ Node, Tools }: ToolReport): readonly Tool[] {
	return Tools.map(({ Changes = [], ...tool }) => {
		const latest = writesFiles(tool) ? findLatestChanges(Changes) : [];
		return { ...tool, Node, ...(latest.length > 0 && { Changes: latest }) };
	});
}

/** `disco deploy` needs the last change of each service in each file, and the last one that has left the file alone. */
function findLatestChanges(changes: readonly ToolChange[]): readonly ToolChange[] {
	const toKey = ({ Service, Target, Since, Index }: ToolChange) => JSON.stringify([Service, Target, Since === Index]);
	return [...new Map(changes.map((each) => [toKey(each), each])).values()];
}

function listChanges({ Node, Tools }: ToolReport): readonly ReportedChange[] {
	return Tools.flatMap(({ Name, Host, Changes = [] }) =>
		Changes.map((change) => ({ tool: { Name, Host, Node }, change })),
	);
}

/** Groups changes by service, so that each trace only has to scan its own service's changes. */
function groupByService(changes: readonly ReportedChange[]): ReadonlyMap<string, readonly ReportedChange[]> {
	const groups = new Map<string, ReportedChange[]>();
	for (const each of changes) {
		const name = foldCase(each.change.Service);
		const existing = groups.get(name);
		if (existing === undefined) groups.set(name, [each]);
		else existing.push(each);
	}
	return groups;
}

function compareTools(a: Tool, b: Tool): number {
	const [first, second] = [a, b].map(({ Name, Host, ID }) => `${Name}\n${Host}\n${ID}`) as [string, string];
	return first < second ? -1 : 1;
}

function findConsumers(subject: Use, reports: readonly ToolReport[], store: StateStore): readonly Consumer[] {
	const owners = addressOwners(store);
	const found: (Consumer & { readonly sinceMs: number })[] = [];

	for (const report of reports) {
		const agent = store.nodeInfo(report.Node).value?.node;
		for (const client of report.Clients) {
			if (!dependsOn(client.Use, subject)) continue;
			found.push({ ...toConsumer(client, report, { subject, agent, owners }), sinceMs: client.SinceMs });
		}
	}

	return found
		.sort((a, b) => a.sinceMs - b.sinceMs)
		.slice(0, consumersMax)
		.map(({ sinceMs: _, ...consumer }) => consumer);
}

interface ConsumerContext {
	readonly subject: Use;
	/** The node of the agent that the client talks to. */
	readonly agent: NodeRecord | undefined;
	readonly owners: AddressOwners;
}

function toConsumer(
	client: SeenClient,
	{ Node, Tools }: ToolReport,
	{ subject, agent, owners }: ConsumerContext,
): Consumer {
	const { Use: _, SinceMs: sinceMs, LastSeenMs: lastSeenMs, ...fields } = client;
	const isLocal = isLoopbackIp(client.Address) || client.Address === agent?.address;
	const tool = Tools.find(({ ID, Name }) => ID !== "" && ID === client.ClientID && Name === client.Client);
	const files = (tool?.Files ?? []).filter(({ Uses: uses }) => uses.some((use) => dependsOn(use, subject)));

	return {
		...fields,
		Host: client.Host || (isLocal ? Node : (owners.nodes.get(client.Address) ?? client.Address)),
		Node,
		Service: isLoopbackIp(client.Address) ? "" : (owners.services.get(client.Address) ?? ""),
		Since: new Date(sinceMs).toISOString(),
		LastSeen: new Date(lastSeenMs).toISOString(),
		Files: files.map(({ Name, Destination, State, ChangedAt }) => ({ Name, Destination, State, ChangedAt })),
	};
}

/**
 * Returns whether a program that reads `use` depends on `subject`. Services and nodes match by name, and an empty name
 * in `use` matches all of them. Keys and prefixes match if they overlap.
 */
export function dependsOn(use: Use, subject: Use): boolean {
	const isKey = (kind: Use["Kind"]) => kind === "key" || kind === "prefix";
	if (!isKey(subject.Kind)) {
		// DNS clients may write names in any case.
		return use.Kind === subject.Kind && (use.Name === "" || use.Name.toLowerCase() === subject.Name.toLowerCase());
	}

	if (!isKey(use.Kind)) return false;
	if (use.Kind === "key") {
		return subject.Kind === "key" ? use.Name === subject.Name : use.Name.startsWith(subject.Name);
	}
	return subject.Name.startsWith(use.Name) || (subject.Kind === "prefix" && use.Name.startsWith(subject.Name));
}

/** The services and nodes that IP addresses belong to. They identify a client by its address. */
interface AddressOwners {
	/** Maps an address to the only service that has instances there. Addresses shared by several services are omitted. */
	readonly services: ReadonlyMap<string, string>;
	readonly nodes: ReadonlyMap<string, string>;
}

/**
 * Caches the address owners for each state of the catalog. The key is the list of services, which stays the same object
 * until something changes.
 */
const ownersCache = new WeakMap<object, AddressOwners>();

function addressOwners(store: StateStore): AddressOwners {
	const { value: services } = withoutPause(store.allServices(undefined));
	const owners = ownersCache.get(services) ?? findOwners(services);
	ownersCache.set(services, owners);
	return owners;
}

function findOwners(all: readonly (readonly InstanceRecord[])[]): AddressOwners {
	const services = new Map<string, string>();
	const nodes = new Map<string, string>();
	const shared = new Set<string>();

	for (const { node, service } of all.flat()) {
		nodes.set(node.address, node.node);
		// Skip the `consul` service. Every server has it, so it would make the server's address look shared.
		if (service.service === "consul") continue;
		const address = service.address || node.address;
		const previousOwner = services.get(address);
		if (previousOwner !== undefined && previousOwner !== service.service) shared.add(address);
		services.set(address, service.service);
	}

	for (const address of shared) services.delete(address);
	return { services, nodes };
}
