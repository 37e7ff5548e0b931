import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { BanKeeper } from "./ban-keeper.ts";

const [saved, stored] = ["198.51.100.1", "198.51.100.2"];

test.each([
	["replace the saved ones", false, [stored]],
	["that the token can read only in part lift no saved one", true, [saved, stored]],
])("the stored bans %s", async (_, filteredByAcls, expected) => {
	const dir = scratchDir({ bans: `${saved}\n` });
	const stop = new AbortController();
	const { signal } = stop;
	const responses = [{ index: 2, filteredByAcls, value: [{ Key: "a", ModifyIndex: 2, Value: btoa(stored) }] }];
	const list = async () => responses.shift() ?? once(signal, "abort").then(() => signal.throwIfAborted());

	// HAProxy refuses the new ban once, and the keeper must repeat it.
	let refusals = 1;
	let [active, pending]: [string[], string[]] = [[], []];
	const ask = async (command: string) => {
		if (command.startsWith("prepare")) {
			pending = [];
			return "New version created: 1";
		}

		const networks: string[] = command.match(/198[\d.]+/g) ?? [];
		if (networks.includes(stored) && refusals-- > 0) return "Out of memory";
		if (command.startsWith("add map @")) pending.push(...networks);
		else if (command.startsWith("commit")) active = pending;
		else
			active = command.startsWith("add") ? [...active, ...networks] : active.filter((each) => !networks.includes(each));
		return "";
	};

	const driver = { status: () => ({ process: { pid: 1 } }), ask };
	const context = {
		clock: nodeClock,
		random: nodeRandom,
		activity: new Activity(nodeClock),
		log: silentLogger,
		signal,
	};
	const keeper = new BanKeeper(dir.path("bans"), { client: { kv: { list } }, driver, ...context } as never);
	const running = keeper.run();
	onTestFinished(async () => {
		stop.abort();
		await running;
	});

	await expect.poll(() => [active, dir.read("bans").match(/198[\d.]+/g)]).toEqual([expected, expected]);
	expect(keeper.problems).toHaveLength(filteredByAcls ? 1 : 0);
});
