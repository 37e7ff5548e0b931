import { type Client, watch } from "../../../client/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import { removeVacantRoute } from "../routes/owners.ts";
import type { Journal } from "./journal.ts";
import { sampleRoute } from "./routing.ts";
import { waitUntil } from "./wait-for-proxy.ts";

/**
 * Removes the sample's route when its last instance is deregistered. Otherwise it would count as down, and hold the
 * requests that are meant for the user's own `api`.
 */
export async function removeRouteWithSample(client: Client, journal: Journal, signal: AbortSignal): Promise<void> {
	const results = watch((query) => client.catalog.service("api", query), {
		clock: nodeClock,
		random: nodeRandom,
		signal,
		onError: () => "retry",
	});
	const remove = () => removeVacantRoute(client, parseRouteAddress(sampleRoute), undefined);

	try {
		let hadSample = false;
		for await (const { value } of results) {
			const hasSample = value.some(({ ServiceMeta }) => ServiceMeta?.["route"] === sampleRoute);
			// The route can be removed only after the balancer has reported that it has no instance.
			if (hadSample && !hasSample && (await waitUntil(remove, signal)))
				journal.report("note", `removed the route ${sampleRoute}, because the sample is deregistered`);
			hadSample = hasSample;
		}
	} catch (error) {
		if (!signal.aborted) journal.report("note", `failed to remove the route ${sampleRoute}: ${errorMessage(error)}`);
	}
}
