import { type Client, isHttpStatus } from "../../../client/index.ts";
import type { AgentCheck } from "../../../lib/api/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { balancersOf, mergeRoutes } from "../../../lib/routes/index.ts";
import { ifUnanswered } from "../unanswered.ts";
import type { Facts, Unanswered } from "./facts.ts";

/** Collects what could not be read, so that it is shown as unknown. */
export class Gaps {
	readonly unanswered: Unanswered[] = [];
	readonly unchecked: string[] = [];

	/** Returns an error handler for a request, which notes the failure and returns `fallback`. */
	note<Fallback>(code: string, subject: string, fallback: Fallback): (error: unknown) => Fallback {
		return (error) => {
			const result = ifUnanswered(fallback)(error);
			this.unanswered.push({ code, subject, error: errorMessage(error) });
			return result;
		};
	}
}

interface Read {
	readonly timeoutMs: number;
	readonly consistency?: "stale";
}

/** Reads the health of the datacenter's services. If the catalog cannot be read, `unhealthy` has the checks of the queried agent. */
export async function readCatalog(
	client: Client,
	{ own, read, gaps }: { readonly own: readonly AgentCheck[]; readonly read: Read; readonly gaps: Gaps },
): Promise<Pick<Facts, "unhealthy" | "summaries" | "routes" | "isFiltered">> {
	const [checks, services, routes] = await Promise.all([
		Promise.all([client.health.state("critical", read), client.health.state("warning", read)]).catch(
			(error: unknown) => {
				if (isHttpStatus(error, 403)) throw error;
				return gaps.note("SERVICES_UNKNOWN", "the checks of the datacenter", undefined)(error);
			},
		),
		client.summaries.briefServices(read).catch(gaps.note("SERVICES_UNKNOWN", "the list of services", undefined)),
		client.consumers.tools({ timeoutMs: read.timeoutMs }).then(
			(tools) => mergeRoutes(balancersOf(tools)),
			(error: unknown) => {
				// Consul, and agents with `-compat`, know no balancers.
				if (!isHttpStatus(error, 404)) gaps.unchecked.push("routes");
				return ifUnanswered([])(error);
			},
		),
	]);
	return {
		unhealthy: checks?.flatMap(({ value }) => value) ?? own.filter(({ Status }) => Status !== "passing"),
		summaries: checks === undefined ? undefined : services?.value,
		routes,
		isFiltered: [services, ...(checks ?? [])].some((answer) => answer?.filteredByAcls === true),
	};
}
