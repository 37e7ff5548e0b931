import type { HealthCheck, NodeSummary, ServiceEntry } from "../../protocol/api/index.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import { isDotSegment } from "./key-names.ts";
import { describeError, fetchJson, sendWrite } from "./request.ts";

// Actions on the nodes and instances of the datacenter. The agent that serves the UI forwards each action to the target
// node's agent, or changes the catalog directly if that node has no agent.

type Check = Pick<HealthCheck, "CheckID" | "Status" | "ServiceID">;

/** The fields of an instance that actions need. `Checks` includes the checks of its node. */
export interface Instance {
	readonly Node: Pick<ServiceEntry["Node"], "Node">;
	readonly Service: Pick<ServiceEntry["Service"], "ID" | "Service">;
	readonly Checks: readonly Check[];
}

/**
 * Returns the status of a node's agent, based on its `serfHealth` check. `none` means that the node has no such check,
 * because it was registered without an agent.
 */
export function agentStatus(checks: readonly Check[]): "alive" | "failed" | "none" {
	const health = checks.find(({ CheckID: id, ServiceID: service }) => id === "serfHealth" && service === "");
	if (health === undefined) return "none";
	return health.Status === "critical" ? "failed" : "alive";
}

/** Returns the path of a service's instances without the output of their checks. */
export function instancesPath(service: string): string {
	const name = encodeURIComponent(service);
	return `v1/health/service/${isDotSegment(name) ? `?service=${name}&` : `${name}?`}brief`;
}

/** Reads the instances of a service without the output of their checks. */
export async function readInstances(service: string): Promise<readonly Instance[]> {
	return (await fetchJson<readonly Instance[]>(instancesPath(service), AbortSignal.timeout(10_000))).value;
}

/** Reads the names of the services on a node. */
export async function readServiceNames(node: string): Promise<readonly string[]> {
	const path = `v1/internal/ui/node/${encodeURIComponent(node)}?brief`;
	const { value } = await fetchJson<Pick<NodeSummary, "Services">>(path, AbortSignal.timeout(10_000));
	return value.Services.map(({ Service: name }) => name);
}

/** Enables or disables maintenance mode for a service, or for the node if `serviceId` is empty. */
export async function setMaintenance(node: string, serviceId: string, enable: boolean, reason = ""): Promise<void> {
	const action = serviceId === "" ? "maintenance" : `service/maintenance/${encodeURIComponent(serviceId)}`;
	await sendAction(node, `${action}?enable=${enable}&reason=${encodeURIComponent(reason)}`);
}

/** Stops sending new clients to an instance, and puts it into maintenance after `duration`, such as `10s`. */
export async function drain(node: string, serviceId: string, duration: string): Promise<void> {
	await sendAction(node, `service/drain/${encodeURIComponent(serviceId)}?for=${encodeURIComponent(duration)}`);
}

export async function deregister(node: string, serviceId: string): Promise<void> {
	await sendAction(node, `service/deregister/${encodeURIComponent(serviceId)}`);
}

async function sendAction(node: string, action: string): Promise<void> {
	await sendWrite("PUT", `v1/disco/agents/${encodeURIComponent(node)}/${action}`);
}

/** Removes a node with everything on it. Fails if its agent is alive. */
export async function removeNode(name: string): Promise<void> {
	const { value: checks } = await fetchJson<readonly Check[]>(
		`v1/health/node/${encodeURIComponent(name)}`,
		AbortSignal.timeout(10_000),
	);
	const agent = agentStatus(checks);
	if (agent === "alive") throw new Error(`${name} is alive again, so it was not removed.`);

	const { datacenter } = currentPage.peek();
	// An agent can only remove members of its own datacenter.
	if (agent === "failed" && datacenter === settings.datacenter) await forceLeave(name);
	await sendWrite("PUT", "v1/catalog/deregister", JSON.stringify({ Datacenter: datacenter, Node: name }));
}

/**
 * Removes a failed agent from the gossip pool, so that the other agents stop trying to reach it. The member is looked
 * up first, because the pool may have dropped it already even though its node is still in the catalog.
 */
async function forceLeave(name: string): Promise<void> {
	const filter = encodeURIComponent(`Name == ${JSON.stringify(name)}`);
	const { value: members } = await fetchJson<readonly unknown[]>(
		`v1/agent/members?filter=${filter}`,
		AbortSignal.timeout(10_000),
	);
	if (members.length > 0) await sendWrite("PUT", `v1/agent/force-leave/${encodeURIComponent(name)}?prune`);
}

/**
 * The maximum number of concurrent actions. Browsers open at most six connections to a host, and the page itself needs
 * some. Additional requests would wait in the browser's queue and time out.
 */
const parallelMax = 4;

/** Runs an action for each item, a few at a time. Throws at the end if any of them failed. */
export async function runForEach<Item>(items: readonly Item[], action: (item: Item) => Promise<void>): Promise<void> {
	const failures: unknown[] = [];
	// The workers share one iterator, so each item is taken by exactly one of them.
	const pending = items.values();
	const runWorker = async () => {
		for (const item of pending) await action(item).catch((error: unknown) => failures.push(error));
	};
	await Promise.all(Array.from({ length: parallelMax }, runWorker));

	if (failures.length === 0) return;
	if (items.length === 1) throw failures[0];
	throw new Error(`${failures.length} of ${items.length} actions failed: ${describeError(failures[0])}`);
}
