import { type Client, isHttpStatus } from "../../client/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import type { PreparedQueryAnswer, ServiceEntry } from "../../protocol/api/index.ts";
import type { Dependency, Selection } from "./dependency.ts";
import { pollingFetch } from "./poll.ts";
import { dependencyId } from "./query-text.ts";
import { selectorFor, toSelection } from "./selection.ts";
import { findNameProblem, toInstanceRecords, worstStatus } from "./service.ts";

/** A change of the query itself, or of another datacenter, is seen after this time at the latest. */
const repeatMs = 5_000;
/** The shortest time between two executions. */
const gapMs = 100;

/**
 * Reads the instances that a prepared query returns, sorted by node and ID, because the agent shuffles them. It has no
 * value while the query does not exist. Error: `DEPENDENCY_FORMAT`.
 *
 * The execution of a query cannot block, so a blocking query on its service in this datacenter says when to repeat it.
 */
export function preparedQueryDependency(name: string): Dependency {
	const problem = findNameProblem(name);
	if (problem !== undefined) throw new DiscoError("DEPENDENCY_FORMAT", `the prepared query cannot be run: ${problem}`);

	const pollState = {};
	/** The query's service, and its index in this datacenter. */
	let watched: { readonly service: string; readonly index: number } | undefined;

	async function read(client: Client, waitMs: number, signal: AbortSignal) {
		const service = watched?.service ?? (await execute(client, name, signal))?.Service;
		if (service === undefined) return {};

		// A query can carry a token that reads more than the tool's. It is then only repeated.
		const local = await client.health
			.service(service, { index: watched?.index ?? 0, waitMs, signal })
			.catch((error: unknown) => {
				if (errorCode(error) !== "READ_DENIED") throw error;
				return undefined;
			});
		const answer = await execute(client, name, signal);
		watched = local !== undefined && answer?.Service === service ? { service, index: local.index } : undefined;
		if (answer === undefined) return {};

		const value = toInstanceRecords(answer.Nodes, { statuses: ["any"] });
		// If the query has just been changed to another service, the next read describes that one.
		return { value, ...(watched && local && { selection: describeAnswer(name, answer, local.value) }) };
	}

	return {
		kind: "query.execute",
		id: dependencyId("query.execute", name),
		async fetch({ client, clock }, options) {
			if (options.index === 0) watched = undefined;
			const waitMs = Math.min(repeatMs, options.waitMs);
			const pauseMs = watched === undefined ? waitMs : gapMs;

			// The last read starts early enough to end within the wait.
			const polling = { ...options, waitMs: options.waitMs - waitMs };
			const polled = await pollingFetch(clock, polling, pauseMs, () => read(client, waitMs, options.signal), pollState);
			return { ...polled, value: undefined, ...(polled.value as Awaited<ReturnType<typeof read>>) };
		},
	};
}

async function execute(client: Client, name: string, signal: AbortSignal): Promise<PreparedQueryAnswer | undefined> {
	try {
		const { value } = await client.preparedQuery.execute(name, { signal });
		// Unlike the health endpoint, this one returns null for an empty list.
		return { ...value, Nodes: (value.Nodes ?? []).map((entry) => ({ ...entry, Checks: entry.Checks ?? [] })) };
	} catch (error) {
		if (isHttpStatus(error, 404)) return undefined;
		throw error;
	}
}

/** Lists the healthy instances of this datacenter that the query has not returned. */
function describeAnswer(name: string, answer: PreparedQueryAnswer, local: readonly ServiceEntry[]): Selection {
	const keyOf = ({ Node, Service }: ServiceEntry) => `${Node.Node}/${Service.ID}`;
	const returned = new Set(answer.Failovers > 0 ? [] : answer.Nodes.map(keyOf));
	const isHealthy = ({ Checks }: ServiceEntry) => ["passing", "warning"].includes(worstStatus(Checks));

	return toSelection(
		{ Kind: "service", Name: answer.Service, Statuses: "passing,warning", Selector: selectorFor(`query ${name}`) },
		local.filter((entry) => isHealthy(entry) && !returned.has(keyOf(entry))),
		`the prepared query ${name} does not return it`,
	);
}
