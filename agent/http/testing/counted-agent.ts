import { createMetrics } from "../../../lib/metrics/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { CacheOptions, HttpServerOptions } from "../handler/options.ts";
import { RawClient, request } from "./raw-client.ts";
import { agent } from "./test-agent.ts";

/**
 * Returns cache options that count the responses that were generated rather than replayed. The API calls
 * `hasLastingPermissions` whenever it generates a cacheable response, so that is where they are counted.
 */
function createCountingCache(store: () => CacheOptions["store"], mayServeReads: () => boolean = () => true) {
	let generatedCount = 0;
	let leadershipChanged = () => {};

	const cache: CacheOptions = {
		store: {
			get changes() {
				return store().changes;
			},
			listen: (listener) => store().listen(listener),
		},
		mayServeReads,
		onLeadership(changed) {
			leadershipChanged = changed;
		},
		hasLastingPermissions(token) {
			generatedCount++;
			return token !== "short";
		},
	};

	return { cache, generatedCount: () => generatedCount, leadershipChanged: () => leadershipChanged() };
}

/**
 * Starts an agent that counts how often it generates a cacheable response. The token `short` is treated as one that can
 * expire.
 */
export async function countedAgent(
	settings: { readonly mayServeReads?: () => boolean } & Pick<Partial<HttpServerOptions>, "logger" | "toolLog"> = {},
) {
	const { mayServeReads, ...options } = settings;
	const metrics = createMetrics(nodeClock);
	const counted = createCountingCache(() => started.store, mayServeReads);

	const started: Awaited<ReturnType<typeof agent>> = await agent(
		{},
		{
			cache: counted.cache,
			...options,
			metrics: { metrics, prefix: "consul", gaugeHost: "", prometheus: false },
		},
	);

	const client = new RawClient(started.port);

	/** Sends a read several times, and returns how often its response was generated rather than replayed. */
	const read = async (line: string, headers = "", times = 5) => {
		const before = counted.generatedCount();
		for (let time = 0; time < times; time++) await client.send(request(`GET ${line}`, headers)).readResponse();
		return counted.generatedCount() - before;
	};

	const put = (path: string, body: string) => client.send(request(`PUT ${path}`, "", body)).readResponse();

	return { ...started, ...counted, client, read, put, metrics };
}
