import { expect, it, onTestFinished, vi } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { RouteTable } from "../routes/types.ts";
import { routesConfig } from "../settings/settings.ts";
import { StoredRecords } from "./records.ts";
import { saveRoutes } from "./saved.ts";
import { RouteSources } from "./sources.ts";

const records = { users: new Map(), sets: new Map(), reserved: new Map(), owners: new Map() };
const table = { authServices: new Map(), owners: new Map() } as unknown as RouteTable;

/** Starts the sources of a balancer that has saved routes. */
async function startSources(replies: Record<string, unknown>): Promise<RouteSources> {
	const { client } = await startEmbeddedAgent(replies);
	const dir = scratchDir();
	await saveRoutes(dir.path("saved"), { instances: [], records, numbers: new Map(), backendCount: 0 });

	const stop = new AbortController();
	const config = routesConfig({ "data-dir": dir.path(), config: dir.path("haproxy.cfg") });
	const sources = new RouteSources(config, dir.path("saved"), {
		...{ client, clock: nodeClock, random: nodeRandom, log: silentLogger, activity: new Activity(nodeClock) },
		...{ waitMs: 60_000, passive: false, environment: {}, signal: stop.signal },
		...{ onChange() {}, onLoaded() {}, onPartialsChanged() {} },
	});

	const running = sources.run();
	onTestFinished(async () => {
		stop.abort();
		await running;
	});
	return sources;
}

it.each([
	["the saved routes", { "GET /v1/kv/disco/routes/users/": 500 }, true, false, 0],
	["the catalog of a passive balancer", {}, false, true, 0],
	["the catalog", {}, true, true, 1],
])("only live data may change the owners of addresses: %s", async (_, replies, mayWrite, isLive, writes) => {
	const recordOwners = vi.spyOn(StoredRecords.prototype, "recordOwners");
	onTestFinished(() => recordOwners.mockRestore());
	const sources = await startSources(replies);

	await expect.poll(() => sources.input()).toBeDefined();
	sources.onTableBuilt(table, mayWrite);

	expect(sources.input()?.isLive).toBe(isLive);
	expect(recordOwners).toHaveBeenCalledTimes(writes);
});
