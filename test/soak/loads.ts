import { fakeRandom } from "../../lib/env/testing/index.ts";
import { containerStore, type Engine } from "./load/containers.ts";
import { Files } from "./load/files.ts";
import { Followers, Waiters } from "./load/followers.ts";
import type { Load } from "./load/load.ts";
import { lock, registers } from "./load/observed.ts";
import { Questions } from "./load/questions.ts";
import { Sessions } from "./load/sessions.ts";
import { Slots } from "./load/slots.ts";
import { keyStore, serviceStore } from "./load/stores.ts";
import { Tokens } from "./load/tokens.ts";
import type { SoakProgram } from "./program.ts";
import type { World } from "./world.ts";

const waiters = { countPerAgent: 30, waitMs: 30_000 };

export interface Loads {
	readonly all: readonly Load[];
	/** The programs that run alongside the agents. */
	readonly programs: readonly SoakProgram[];
}

/** Starts all programs that use the agents, except those in `startGuarded`. `load` scales the normal request rate. */
export function startLoads(world: World, engine: Engine, seed: number, load: number): Loads {
	const pause = 1 / load;
	const keys = { count: 50, pauseMs: 300 * pause };
	const services = { count: 20, pauseMs: 1_500 * pause };
	const containers = { count: 10, pauseMs: 2_000 * pause };
	const { agents } = world;
	const inFirst = agents.filter(({ datacenter }) => datacenter === "dc1");
	const c1 = world.agent("c1");
	let number = seed;
	const random = () => fakeRandom(++number);
	const registrator = world.program(
		"disco-registrator",
		c1,
		["disco-registrator.js", "-ip=192.0.2.1", `consul://${c1.host}:8500`],
		{
			DOCKER_HOST: engine.address,
		},
	);

	registrator.start();
	const files = new Files(world, c1, "slots/c1/", "api");
	const all = [
		...agents.map((agent) => new Slots(keyStore(agent.name, agent.client), random(), keys)),
		...agents.map((agent) => new Slots(serviceStore(agent), random(), services)),
		new Slots(keyStore("dc1-to-dc2", c1.client, "dc2"), random(), keys),
		new Slots(containerStore(engine, c1), random(), containers),
		new Sessions(inFirst, random()),
		registers(inFirst, pause),
		lock(inFirst, pause),
		new Followers(inFirst, "slots/s3/", "churn-1"),
		new Waiters(agents, Math.ceil(waiters.countPerAgent * load), waiters.waitMs),
		files,
	];

	return { all, programs: [registrator, ...files.programs] };
}

/** The token for requests that have none, such as DNS queries. */
const anonymous = "00000000-0000-0000-0000-000000000002";

/** Starts the loads that need servers with access control. */
export async function startGuarded(world: World, seed: number): Promise<readonly Load[]> {
	const inFirst = world.agents.filter(({ datacenter }) => datacenter === "dc1");
	await world.agent("c1").client.acl.updateToken(anonymous, { TemplatedPolicies: [{ TemplateName: "builtin/dns" }] });
	return [new Tokens(inFirst, world.agents, fakeRandom(seed)), new Questions(inFirst, "api", 1_000)];
}
