import { type Client, isHttpStatus } from "../../../client/index.ts";
import type { AgentCheck, ProblemCode, Tool } from "../../../lib/api/index.ts";
import type { Facts, FailedRequest } from "../../../lib/api/verdict/facts.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { findBalancers, mergeRoutes } from "../../../lib/routes/index.ts";
import { fallbackOnFailure } from "../fallback-on-failure.ts";

/** Collects the information that could not be read, so that the report lists it as unknown instead of healthy. */
export class Gaps {
	/** Requests that failed. */
	readonly unanswered: FailedRequest[] = [];
	/** Descriptions of things that cannot be checked from this machine or with this token. They are not failures. */
	readonly unchecked: string[] = [];

	/** Returns an error handler for a request. The handler records the failure and returns `fallback`. */
	recordFailure<Fallback>(code: ProblemCode, subject: string, fallback: Fallback): (error: unknown) => Fallback {
		return (error) => {
			const result = fallbackOnFailure(fallback)(error);
			this.unanswered.push({ code, subject, error: errorMessage(error) });
			return result;
		};
	}
}

interface ReadOptions {
	readonly timeoutMs: number;
	readonly consistency?: "stale";
}

/**
 * Reads the health of the datacenter's services, the tools that report to it (such as balancers), and their routes. If
 * the datacenter's checks cannot be read, `unhealthy` is taken from `agentChecks`, the checks of the queried agent.
 */
export async function readCatalog(
	client: Client,
	{
		agentChecks,
		read,
		gaps,
	}: { readonly agentChecks: readonly AgentCheck[]; readonly read: ReadOptions; readonly gaps: Gaps },
): Promise<Pick<Facts, "unhealthy" | "summaries" | "tools" | "balancers" | "knowsAllTools" | "routes" | "isFiltered">> {
	const [checks, services, tools] = await Promise.all([
		Promise.all([client.health.state("critical", read), client.health.state("warning", read)]).catch(
			(error: unknown) => {
				// The caller reports a rejected token as a problem of its own.
				if (isHttpStatus(error, 403)) throw error;
				return gaps.recordFailure("services-unknown", "the checks of the datacenter", undefined)(error);
			},
		),
		client.summaries
			.briefServices(read)
			.catch(gaps.recordFailure("services-unknown", "the list of services", undefined)),
		readTools(client, read).catch((error: unknown) => {
			// A 404 leaves nothing unchecked: it comes from Consul or from an agent that runs with `-compat`, and those have
			// no balancers.
			if (!isHttpStatus(error, 404)) gaps.unchecked.push("routes");
			return fallbackOnFailure(undefined)(error);
		}),
	]);
	if (tools?.filteredByAcls === true) gaps.unchecked.push("the tools and routes that the token is not allowed to read");

	const balancers = findBalancers(tools?.value ?? []);
	return {
		unhealthy: checks?.flatMap(({ value }) => value) ?? agentChecks.filter(({ Status }) => Status !== "passing"),
		summaries: checks === undefined ? undefined : services?.value,
		tools: tools?.value ?? [],
		balancers,
		knowsAllTools: tools?.filteredByAcls === false,
		routes: mergeRoutes(balancers),
		isFiltered: [services, ...(checks ?? [])].some((response) => response?.filteredByAcls === true),
	};
}

async function readTools(client: Client, { timeoutMs }: ReadOptions) {
	const { body, headers } = await client.call({ path: "/v1/disco/tools", timeoutMs });
	const value = JSON.parse(body.toString("utf8")) as readonly Tool[];
	return { value, filteredByAcls: headers["x-consul-results-filtered-by-acls"] === "true" };
}
