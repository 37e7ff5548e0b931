import { type Client, watch } from "../../../client/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import type { Journal } from "./journal.ts";

/** Watches the sample service's health with blocking queries, and reports when an instance comes up or goes down. */
export async function reportHealthChanges(
	client: Client,
	service: string,
	journal: Journal,
	signal: AbortSignal,
): Promise<void> {
	const previouslyPassing = new Map<string, string>();
	const results = watch((query) => client.health.service(service, query), {
		clock: nodeClock,
		random: nodeRandom,
		signal,
		onError: () => "retry",
	});

	try {
		for await (const { value } of results) {
			const passing = new Map(
				value
					.filter(({ Checks }) => Checks.every(({ Status }) => Status === "passing"))
					.map(({ Service }) => [Service.ID, `${Service.Address}:${Service.Port}`]),
			);

			for (const [id, address] of passing) {
				if (previouslyPassing.get(id) !== address) journal.report("up", `${id} is up at ${address}`);
			}
			for (const id of previouslyPassing.keys())
				if (!passing.has(id)) journal.report("down", `${id} is down; DNS and HAProxy no longer use it`);

			previouslyPassing.clear();
			for (const [id, address] of passing) previouslyPassing.set(id, address);
		}
	} catch (error) {
		if (!signal.aborted) journal.report("note", `failed to watch the health of api: ${errorMessage(error)}`);
	}
}
